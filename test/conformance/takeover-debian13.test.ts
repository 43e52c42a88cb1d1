import { testInImage } from './in-image';

// Pacemaker 3.0 upgrades the CIB's schema before it simulates.
testInImage('debian13', 'takeover', 900_000);
testInImage('debian13', 'retry-due', 900_000);
