import { testInImage } from './in-image';

testInImage('debian12', 'cib-changes', 900_000);
