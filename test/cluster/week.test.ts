import { engineNames } from './engine';
import { weekTests } from './week';

// WEEK_DATABASE names another database for it.

const engine = engineNames.find((name) => name === process.env.WEEK_DATABASE) ?? 'mariadb';
weekTests({ engine, ...(engine === 'sqlite' ? {} : { movedBy: 'setup' as const }) });
