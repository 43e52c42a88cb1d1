import { upgradeFrom } from './scenario';

upgradeFrom('26465deb', { engine: 'mariadb' });
