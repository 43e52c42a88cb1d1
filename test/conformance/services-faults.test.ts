import { setTimeout as setFileTimeout } from 'tap';
import { sharedFaults } from './services/shared-faults';
import { testServices } from './services/stage';

// xcat-services and an administrator's mistakes.
setFileTimeout(1_800_000);

testServices('services-faults', sharedFaults);
