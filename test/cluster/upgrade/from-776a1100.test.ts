import { upgradeFrom } from './scenario';

upgradeFrom('776a1100', { engine: 'mariadb' });
