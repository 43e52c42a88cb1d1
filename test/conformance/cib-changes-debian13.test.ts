import { testInImage } from './in-image';

testInImage('debian13', 'cib-changes', 900_000);
