import { weekTests } from './scenarios/maintenance-week';
import { engineNames } from './support/databases';

// WEEK_DATABASE names another database for it.

const engine = engineNames.find((name) => name === process.env.WEEK_DATABASE) ?? 'mariadb';
weekTests({ engine, ...(engine === 'sqlite' ? {} : { movedBy: 'setup' as const }) });
