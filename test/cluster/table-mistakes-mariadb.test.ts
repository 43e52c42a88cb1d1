import { tableMistakeTests } from './table-mistakes/run';

tableMistakeTests('mariadb');
