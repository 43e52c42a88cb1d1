import { testInImage } from './in-image';

testInImage('debian12', 'takeover', 900_000);
testInImage('debian12', 'retry-due', 900_000);
