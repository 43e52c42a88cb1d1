import { upgradeFrom } from './scenario';

upgradeFrom('3e3a6b7', { engine: 'sqlite' });
