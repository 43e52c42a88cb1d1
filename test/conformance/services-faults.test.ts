import { sharedFaults } from './services/shared-faults';
import { testServices } from './services/stage';

// xcat-services and an administrator's mistakes.

testServices('services-faults', sharedFaults);
