import { upgradeFrom } from './scenario';

upgradeFrom('b6a2b45e', { engine: 'mariadb' });
