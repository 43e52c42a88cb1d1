import { readinessTests } from './readiness';

readinessTests('sqlite');
