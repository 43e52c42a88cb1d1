import type { ServiceSteps } from '../actions/service-steps';
import { toServiceNames } from '../selection';
import { nfsRuns } from './service';
import { prepareNfs, startWithoutNfs, takeOverNfs } from './start';
import { handOverNfs, saveExportsBeforeStop } from './stop';

export const nfsSteps: ServiceSteps = {
  beforeChoice: prepareNfs,
  afterChoice: async (services, earlierState, deadline) => ({
    nfsRanBefore: earlierState?.nfsRanBefore ?? (toServiceNames(services).includes('nfs') && (await nfsRuns(deadline))),
  }),
  besideStarts: startWithoutNfs,
  start: takeOverNfs,
  beforeStop: saveExportsBeforeStop,
  stop: handOverNfs,
};
