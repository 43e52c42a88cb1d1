import { testInImage } from './in-image';

testInImage('debian12', 'rewrites', 300_000);
