import { upgradeFrom } from './scenario';

upgradeFrom('e528c78', { engine: 'mariadb' });
