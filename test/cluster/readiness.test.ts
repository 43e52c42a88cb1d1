import { tellReadiness } from './readiness';

tellReadiness('sqlite');
