import { lifecycleTests } from './scenarios/lifecycle';

lifecycleTests({ engine: 'sqlite', attach: 'symlink' });
