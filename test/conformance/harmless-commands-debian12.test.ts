import { testInImage } from './in-image';

testInImage('debian12', 'harmless-commands', 900_000);
