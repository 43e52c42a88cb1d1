import { lifecycleTests } from './life';

lifecycleTests({ engine: 'sqlite', attach: 'symlink' });
