import { readinessTests } from './readiness';

readinessTests('mariadb');
