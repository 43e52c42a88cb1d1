import { upgradeFrom } from './scenario';

upgradeFrom('bed2fe81', { engine: 'mariadb' });
