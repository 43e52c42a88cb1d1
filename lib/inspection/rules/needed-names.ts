import { type Finding, listText, problem, warning } from '../../findings/finding';
import { type Remedy, remedy } from '../../findings/remedy';
import { resolvFile } from '../../host/names/resolver';
import { shellWord } from '../../host/programs/shell-word';
import type { Cluster } from '../facts/cluster';
import type { DependentName, OwnResolver } from '../facts/name-sources';
import { canFenceWithout } from './node-loss';

/** They are problems on a passive node, unless another device can fence the active one. */
export function dependentNameFindings(names: readonly DependentName[], cluster: Cluster, corosync: string): Finding[] {
  const { activeNode = cluster.node } = cluster.situation;
  const isPassive = activeNode !== cluster.node;
  const devices = names.flatMap(({ device }) => device ?? []);
  const hasOtherDevice = canFenceWithout(cluster, devices, activeNode, corosync);
  return names.map((one) => {
    const { name, place, address, device } = one;
    const how = address === undefined ? 'cannot be resolved on this host' : 'is known only to the management node';
    const evidence = `the name ${name} in ${place} ${how}`;
    if (device !== undefined && hasOtherDevice)
      return warning({ evidence, effect: 'that device fails when the management node is lost' }, nameAdvice(one));
    const effect = 'the management node cannot start without it, and so cannot resolve it when it is needed';
    return (isPassive ? problem : warning)({ evidence, effect }, nameAdvice(one));
  });
}

function nameAdvice({ place, parameter, address }: DependentName): Remedy {
  if (address === undefined) return 'give its address instead, or enter it in /etc/hosts on both hosts';
  if (parameter === undefined) return `give its address instead, which is ${address}`;
  const setting = `--set-parameter ${shellWord(parameter)} --parameter-value ${shellWord(address)}`;
  const command = `crm_resource --resource ${shellWord(place)} ${setting}`;
  return remedy`give its address instead, also in xcatha.conf if you have one: ${{ command }}`;
}

export function ownNamedFinding({ servers, ownNamed }: OwnResolver): Finding | undefined {
  if (ownNamed.length < servers.length) return undefined;
  return warning(
    {
      evidence: `this host has no name server but its own named, at ${listText(servers)}`,
      effect: 'named runs only on the active node, so a passive node resolves nothing',
    },
    `give it a name server of your site instead, or the virtual address: in ${resolvFile}, or in the network configuration that writes it`,
  );
}
