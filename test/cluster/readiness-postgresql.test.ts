import { readinessTests } from './scenarios/readiness';

readinessTests('postgresql');
