import { readinessTests } from './scenarios/readiness';

readinessTests('mariadb');
