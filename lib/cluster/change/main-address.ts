import type { NicAddress } from '../../host/network/addresses';
import { escapeXmlAttr } from '../../ocf/xml';
import { type ClusterAccess, queryCib, runToolOk } from '../../pacemaker/access';
import { constraints, findResource, primitives } from '../../pacemaker/cib';
import { readFencing } from '../../pacemaker/fencing/topology';
import { addressResourceId } from '../configuration/colocated';
import { groupId } from '../configuration/model';
import { network, vip } from '../configuration/resources';
import { registeredParameters } from '../state/group';
import { changeCib, deleteElements, verifyDraft } from './draft';
import { repeatLostProbes } from './lost-probes';
import { writeParameter } from './resource-settings';

/** The main virtual address and its name. */
export interface MainAddress {
  readonly ip: string;
  readonly hostname: string;
}

/**
 * Makes `main` the address of the group and its arbiters, in one atomic change. The other address of a change is registered as a further
 * one if it is `kept`, and is otherwise deleted. Pacemaker restarts the group if its parameters have changed.
 * @throws Failure `cluster-*`, `cib-invalid`.
 */
export async function setMainAddress(
  main: MainAddress,
  other: Pick<NicAddress, 'ip' | 'prefix'>,
  isKept: boolean,
  access: ClusterAccess = {},
): Promise<void> {
  const cib = await queryCib(access);
  const id = addressResourceId(other.ip);
  const isWanted = isKept && other.ip !== main.ip;
  const isUnwanted = (resourceId: string | undefined) =>
    resourceId === addressResourceId(main.ip) || (resourceId === id && !isWanted);
  const parameters = registeredParameters(cib)?.[vip.name] ?? {};
  // Without the parameter hostname, the agent takes the name from /etc/hosts, which is corrected only afterwards.
  const isSame = parameters.ip === main.ip && (parameters.hostname ?? main.hostname) === main.hostname;
  if (!isSame) await repeatLostProbes([vip.name], access);
  const outdated = [
    ...constraints(cib).filter(({ attributes: { rsc, first, then } }) => [rsc, first, then].some(isUnwanted)),
    ...primitives(cib).filter(({ attributes }) => isUnwanted(attributes.id)),
  ];
  await changeCib(cib, access, async (draft) => {
    const setParameter = (id: string, name: keyof MainAddress) => writeParameter(id, name, main[name], draft.access);
    await deleteElements(outdated, draft.access);
    for (const name of isSame ? [] : (['ip', 'hostname'] as const)) await setParameter(vip.name, name);
    // An arbiter recognises the active node by this address.
    for (const device of readFencing(cib).devices)
      if (device.kind === 'arbiter' && device.params.ip === other.ip) await setParameter(device.id, 'ip');
    if (isWanted && !findResource(cib, id))
      await runToolOk('cibadmin', ['--modify', '--allow-create', '--xml-text', besideXml(id, other)], draft.access);
    await verifyDraft(draft);
  });
}

/**
 * Runs `restart` while the group prefers this node. A stopped group has no stickiness, so Pacemaker could start it on the other node if a
 * transition is aborted halfway. The score is above that of --prefer and below the stickiness, so one that a killed run leaves behind moves
 * nothing. @throws Failure `cluster-*`; as `restart`.
 */
export async function withPreferredNode(
  node: string,
  restart: () => Promise<void>,
  access: ClusterAccess = {},
): Promise<void> {
  const location = `<rsc_location id="${groupId}-restarts-here" rsc="${groupId}" node="${escapeXmlAttr(node)}" score="75"/>`;
  await runToolOk('cibadmin', ['--modify', '--xml-text', `<constraints>${location}</constraints>`], access);
  try {
    await restart();
  } finally {
    await runToolOk('cibadmin', ['--delete', '--xml-text', location], access);
  }
}

/** The parameters of the resource that holds the other address. */
export function extraVipParameters({ ip, prefix }: Pick<NicAddress, 'ip' | 'prefix'>): Record<string, string> {
  return { ip, cidr_netmask: String(prefix), set_hostname: 'false', set_nameserver: 'false' };
}

/** Unlike other further addresses it starts after the main one, whose stop may be about to remove the same address. */
function besideXml(id: string, address: Pick<NicAddress, 'ip' | 'prefix'>): string {
  const pairs = Object.entries(extraVipParameters(address)).map(
    ([name, value]) => `<nvpair id="${id}-${name}" name="${name}" value="${value}"/>`,
  );
  return `<configuration>
    <resources>
      <primitive id="${id}" class="ocf" provider="xcat" type="${vip.type}">
        <instance_attributes id="${id}-parameters">${pairs.join('')}</instance_attributes>
        <operations><op id="${id}-monitor" name="monitor" interval="10s" timeout="20s"/></operations>
      </primitive>
    </resources>
    <constraints>
      <rsc_colocation id="${id}-with-vip" rsc="${id}" with-rsc="${vip.name}" score="INFINITY"/>
      <rsc_order id="${id}-after-vip" first="${vip.name}" then="${id}"/>
      <rsc_order id="${id}-before-network" first="${id}" then="${network.name}" kind="Optional"/>
    </constraints>
  </configuration>`;
}
