import { upgradeFrom } from './scenario';

upgradeFrom('1ffc02ca', { engine: 'mariadb' });
