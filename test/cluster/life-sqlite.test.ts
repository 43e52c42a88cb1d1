import { setTimeout as setFileTimeout } from 'tap';
import { lifecycleTests } from './life';

setFileTimeout(1_500_000);

lifecycleTests({ engine: 'sqlite', attach: 'symlink' });
