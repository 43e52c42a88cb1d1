import { afterMaintenanceTests } from './scenarios/after-maintenance';

afterMaintenanceTests('resume', 'debian12');
