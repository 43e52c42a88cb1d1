import { upgradeFrom } from './scenario';

upgradeFrom('2d6356f9', { engine: 'mariadb' });
