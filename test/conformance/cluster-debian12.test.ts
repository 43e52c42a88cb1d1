import { testConfiguration } from './clusterconfiguration';

testConfiguration('debian12', { crmTakesOldRoles: true });
