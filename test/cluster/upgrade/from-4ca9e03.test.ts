import { upgradeFrom } from './scenario';

upgradeFrom('4ca9e03', { engine: 'postgresql' });
