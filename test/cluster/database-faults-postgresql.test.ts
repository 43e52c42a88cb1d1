import { databaseFaultTests } from './database-faults/run';

databaseFaultTests('postgresql');
