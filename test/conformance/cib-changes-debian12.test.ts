import { testInImage } from './in-image';

testInImage('debian12', 'cib-changes', 900_000);
testInImage('debian12', 'disk-placement', 900_000);
