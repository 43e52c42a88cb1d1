import { afterMaintenanceTests } from './scenarios/after-maintenance';

afterMaintenanceTests('resume13', 'debian13');
