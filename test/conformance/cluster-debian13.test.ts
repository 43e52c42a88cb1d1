import { testConfiguration } from './cluster-configuration';

// Pacemaker 3.0, crmsh 5 and pcs 0.12 take the same configuration.
testConfiguration('debian13', { crmTakesOldRoles: false });
