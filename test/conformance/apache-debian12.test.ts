import { testInImage } from './in-image';

testInImage('debian12', 'apache', 300_000);
