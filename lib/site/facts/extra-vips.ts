import { kernelNic, linkState, splitAlias } from '../../host/network/interfaces';
import type { VirtualAddress } from '../../host/network/virtual-address';
import type { Deadline } from '../../ocf/deadline';
import { filesWithAddress } from './host';

/** For each extra virtual address: the state of its interface, if it names one, and the files that would add it at boot. */
export function extraVipFacts(addresses: readonly VirtualAddress[], deadline: Deadline) {
  return Promise.all(
    addresses.map(async ({ ip, nic }) => ({
      ip,
      link: nic === undefined ? undefined : linkState(splitAlias(await kernelNic(nic, deadline)).nic),
      bootFiles: filesWithAddress(ip),
    })),
  );
}
