import { tellReadiness } from './readiness';

tellReadiness('mariadb');
