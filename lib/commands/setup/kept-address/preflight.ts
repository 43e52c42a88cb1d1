import { Refusal } from '../../../changes/runner/refusal';
import type { RemovalContext } from '../../../changes/runner/step';
import { vip } from '../../../cluster/configuration/resources';
import { registeredAddresses } from '../../../cluster/state/colocated';
import { registeredParameters } from '../../../cluster/state/group';
import { problem } from '../../../findings/finding';
import { remedy } from '../../../findings/remedy';
import { shortNameOfAddress } from '../../../host/names/name-service';
import { resolveInterface } from '../../../host/network/add-address';
import { nicAddresses } from '../../../host/network/addresses';
import { kernelNicName } from '../../../host/network/interfaces';
import { ipFamily } from '../../../host/network/ip-address';
import { hasCopiedAll, type KeptAddress, lastCopyProgress } from '../../../journal/removal-progress';
import type { Deadline } from '../../../ocf/deadline';
import { type Cib, isFalse } from '../../../pacemaker/cib';

/**
 * The virtual addresses that this node keeps, the main one first. A removal that was begun with --keep-address continues with it, because
 * it would otherwise rewrite the tables. @throws Refusal; Failure as resolveInterface.
 */
export async function keptAddresses(
  context: RemovalContext,
  isAsked: boolean,
  cib: Cib,
  deadline: Deadline,
): Promise<readonly KeptAddress[] | undefined> {
  const { takesData, set, virtual, journal } = context;
  if (!takesData) return undefined;
  const progress = lastCopyProgress(set);
  if (progress?.kept || !isAsked) return progress?.kept;
  if (hasCopiedAll(context)) {
    const finish = remedy`finish it without that option: ${{ command: 'xcatha-setup remove' }}`;
    throw new Refusal([
      problem('this removal was begun without --keep-address, and may have changed the tables', finish),
    ]);
  }
  const [main, ...further] = virtual;
  const registered = registeredAddresses(cib).find(({ id }) => id === vip.name);
  const { nic, netmask } = registered ? { nic: registered.nic, netmask: registered.prefix } : journal.options;
  const setsHostname = !isFalse(registeredParameters(cib)?.[vip.name]?.set_hostname);
  const held = await nicAddresses(deadline);
  const kept: KeptAddress[] = [];
  const mainName = main.hostname ?? shortNameOfAddress(main.ip);
  for (const { ip, hostname, ...place } of [{ ...main, hostname: mainName, nic, prefix: netmask }, ...further]) {
    const name = place.nic && (await kernelNicName(place.nic, deadline));
    // As with xcat-vip, a name resolves to the first address of each family that has it.
    const isTaken = kept.some((earlier) => earlier.hostname === hostname && ipFamily(earlier.ip) === ipFamily(ip));
    kept.push({
      ...resolveInterface(ip, name, place.prefix?.toString(), held),
      hostname: isTaken ? undefined : hostname,
      ...(ip === main.ip && setsHostname && { namesHost: true }),
    });
  }
  return kept;
}
