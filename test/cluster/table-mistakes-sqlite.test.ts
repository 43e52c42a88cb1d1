import { tableMistakeTests } from './table-mistakes/run';

tableMistakeTests('sqlite');
