import { asWarning } from '../../../ocf/log';
import type { ServiceSteps } from '../actions/service-steps';
import { startedState } from '../started-services';
import { storeNicsInTables } from './adopt-interfaces';

export const dhcpSteps: ServiceSteps = {
  async beforeGeneration(savedState, context) {
    const isGenerated = startedState.all().some((resource) => resource.pendingConfig?.includes('dhcpd'));
    await storeNicsInTables(savedState, isGenerated, context).catch(
      asWarning(context.log, "xCAT's tables may not name this node's interfaces"),
    );
  },
};
