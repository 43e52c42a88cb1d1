import { testConfiguration } from './cluster-configuration';

testConfiguration('debian12', { crmTakesOldRoles: true });
