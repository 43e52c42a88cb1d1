import { testInImage } from './in-image';

testInImage('debian12', 'stopped', 900_000);
