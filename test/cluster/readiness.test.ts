import { readinessTests } from './scenarios/readiness';

readinessTests('sqlite');
