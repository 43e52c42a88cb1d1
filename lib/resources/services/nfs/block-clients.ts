import { listeningPorts } from '../../../host/network/ports';
import { blockNfsAddress, nfsPort, unblockNfsAddress } from '../../../host/nfs/ports';
import { dropState, loadState, runRecords, storeState } from '../../../host/run-state';
import type { ActionContext } from '../../../ocf/agent';
import { errorText } from '../../../ocf/failure';
import { isSetUp } from '../../../xcat/records/local-data-set';
import { virtualAddressesHere } from '../../vip/state';
import { isNetworkService } from '../selection';
import { startedState, updateStartedState } from '../started-services';
import { xcatUsesNfs } from './service';

// Drops NFS traffic to a virtual address while the address is on a node that does not export the shared data, so that clients wait instead
// of getting errors. A failure here is only logged.

/** Blocks NFS on an address that is about to be added. The start of the network services unblocks it. */
export async function blockUntilExported(ip: string, context: ActionContext): Promise<void> {
  if (isServed() || !isSetUp() || !(xcatUsesNfs() || listeningPorts().has('tcp', nfsPort))) return;
  await blockNfsClients([ip], context);
  if (isServed()) await releaseNfsClients([ip], context);
}

/** Earlier releases did not record the `nfs` stage. */
function isServed(): boolean {
  return startedState.all().some(({ nfs, services }) => (nfs ? nfs !== 'starting' : services.some(isNetworkService)));
}

export function virtualIps(): string[] {
  return virtualAddressesHere().map(({ ip }) => ip);
}

export function isNfsBlocked(ip: string): boolean {
  return loadState(runRecords.nfsBlocked(ip)) !== undefined;
}

export async function blockNfsClients(ips: readonly string[], { deadline, log }: ActionContext): Promise<void> {
  const hold = async (ip: string) => {
    try {
      storeState(runRecords.nfsBlocked(ip), true);
      await blockNfsAddress(ip, deadline);
    } catch (error) {
      log.warning(`NFS clients of ${ip} may get errors: ${errorText(error)}`);
      // nft may have timed out after it created the table.
      await unblockNfsAddress(ip, deadline).catch(() => undefined);
      dropState(runRecords.nfsBlocked(ip));
    }
  };
  await Promise.all(ips.map(hold));
}

/** Unblocks NFS on these addresses. A failure is recorded for the resource's monitor to report. */
export async function releaseNfsClients(
  ips: readonly string[],
  { instance, deadline, log }: ActionContext,
): Promise<void> {
  const release = async (ip: string) => {
    await unblockNfsAddress(ip, deadline);
    dropState(runRecords.nfsBlocked(ip));
  };
  const warn = (ip: string, error: unknown) => {
    const text = `NFS at ${ip} stays blocked: ${errorText(error)}`;
    log.warning(text);
    updateStartedState(instance, ({ restoreWarnings = [] }) => ({ restoreWarnings: [...restoreWarnings, text] }));
  };
  await Promise.all(ips.filter(isNfsBlocked).map((ip) => release(ip).catch((error: unknown) => warn(ip, error))));
}
