import { testInImage } from './in-image';

testInImage('debian13', 'stopped', 900_000);
