import { testInImage } from './in-image';

testInImage('debian12', 'takeover', 900_000);
