import { readinessTests } from './readiness';

readinessTests('postgresql');
