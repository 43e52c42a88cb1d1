import { upgradeFrom } from './scenario';

upgradeFrom('9aee62a7', { engine: 'mariadb' });
