import { engines } from '../package.json';

/** The oldest Node that builds and runs xcatha, as package.json gives it. packages/check-node.sh reads it there too. */
export const oldestNode: string = engines.node.replace('>=', '');
