import { upgradeFrom } from './scenario';

upgradeFrom('67f97c8f', { engine: 'mariadb' });
