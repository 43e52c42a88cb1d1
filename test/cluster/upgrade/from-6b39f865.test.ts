import { upgradeFrom } from './scenario';

upgradeFrom('6b39f865', { engine: 'mariadb' });
