import { testInImage } from './in-image';

testInImage('debian13', 'harmless-commands', 900_000);
