import type { ServiceName } from '../catalogue';
import { dhcpSteps } from '../dhcp/steps';
import { nfsSteps } from '../nfs/steps';
import { ntpSteps } from '../ntp/steps';
import { finishHttpTransfers, finishTftpTransfers } from './finish-transfers';
import type { ServiceSteps } from './service-steps';

/** The services that add steps of their own to the common start and stop. */
export const ownSteps: Partial<Record<ServiceName, ServiceSteps>> = {
  dhcpd: dhcpSteps,
  http: { finishTransfers: finishHttpTransfers },
  nfs: nfsSteps,
  ntp: ntpSteps,
  tftp: { finishTransfers: finishTftpTransfers },
};

export const allOwnSteps: readonly ServiceSteps[] = Object.values(ownSteps);
