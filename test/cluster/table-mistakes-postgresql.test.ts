import { tableMistakeTests } from './table-mistakes/run';

tableMistakeTests('postgresql');
