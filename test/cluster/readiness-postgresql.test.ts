import { tellReadiness } from './readiness';

tellReadiness('postgresql');
