import type { NicAddress } from '../../host/network/addresses';
import type { VirtualAddress } from '../../host/network/virtual-address';
import { escapeXmlAttr } from '../../ocf/xml';
import { type ClusterAccess, queryCib, runToolOk } from '../../pacemaker/access';
import { type Cib, constraints, findResource, nvpairValues, primitives } from '../../pacemaker/cib';
import { readFencing } from '../../pacemaker/fencing/topology';
import { addressResourceId } from '../configuration/colocated';
import { groupId } from '../configuration/model';
import { network, shareddata, vip } from '../configuration/resources';
import { registeredParameters } from '../state/group';
import {
  applyPatch,
  backUpCib,
  changeCib,
  type Draft,
  deleteElements,
  draftPatch,
  mergeXml,
  verifyDraft,
} from './draft';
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
    for (const arbiter of arbitersAt(other.ip, cib)) await setParameter(arbiter, 'ip');
    if (isWanted && !findResource(cib, id))
      await runToolOk('cibadmin', ['--modify', '--allow-create', '--xml-text', besideXml(id, other)], draft.access);
    await verifyDraft(draft);
  });
}

/** An arbiter recognises the active node by the main address. */
function arbitersAt(ip: string, cib: Cib): string[] {
  return readFencing(cib).devices.flatMap(({ id, kind, params }) => (kind === 'arbiter' && params.ip === ip ? id : []));
}

/**
 * Makes the further address `main` that of the group, and the group's a further one, in one atomic change, and calls `awaitRestart`. The
 * resource of the further address is renamed, so that it keeps its operations and constraints. Does nothing twice.
 * @throws Failure `cluster-*`, `cib-invalid`; as `awaitRestart`.
 */
export async function exchangeMainAddress(
  main: MainAddress,
  other: Pick<VirtualAddress, 'ip' | 'hostname'>,
  awaitRestart: () => Promise<void>,
): Promise<void> {
  const cib = await queryCib();
  const promoted = findResource(cib, addressResourceId(main.ip));
  const id = addressResourceId(other.ip);
  // A probe finds the address that xcat-vip has yet to stop. The services need it until they have stopped.
  const orders = [
    `<rsc_order id="${id}-after-vip" first="${vip.name}" then="${id}"/>`,
    `<rsc_order id="${id}-before-data" first="${id}" then="${shareddata.name}" kind="Optional"/>`,
  ];
  if (promoted) {
    const { cidr_netmask = '', nic = '' } = nvpairValues(promoted, 'instance_attributes');
    const before = registeredParameters(cib)?.[vip.name] ?? {};
    const parameters = {
      [vip.name]: { ip: main.ip, hostname: main.hostname, cidr_netmask, nic },
      [id]: { ip: other.ip, hosts_entry: other.hostname, cidr_netmask: before.cidr_netmask, nic: before.nic },
      ...Object.fromEntries(arbitersAt(other.ip, cib).map((arbiter) => [arbiter, { ip: main.ip, nic }])),
    };
    const edit = async (draft: Draft) => {
      for (const [resource, values] of Object.entries(parameters))
        for (const [name, value = ''] of Object.entries(values))
          await writeParameter(resource, name, value, draft.access);
      await mergeXml(draft, `<constraints>${orders.join('')}</constraints>`);
      await verifyDraft(draft);
    };
    await repeatLostProbes([vip.name], {});
    const patch = await draftPatch(cib.text, {}, edit, withRenamedResource(cib, addressResourceId(main.ip), id));
    backUpCib(cib.text);
    await applyPatch(patch, {});
  }
  await awaitRestart();
  for (const order of orders) await runToolOk('cibadmin', ['--delete', '--xml-text', order], {});
}

/** Returns the text of the CIB with another id for a resource, also in the ids that begin with it. Its history is left to the old id. */
function withRenamedResource({ text }: Cib, from: string, to: string): string {
  const renamed = (configuration: string) =>
    configuration.replaceAll(`"${from}"`, `"${to}"`).replaceAll(`"${from}-`, `"${to}-`);
  return text.replace(/<configuration>.*<\/configuration>/s, renamed);
}

export const restartPreferenceId = `${groupId}-restarts-here`;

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
  const location = `<rsc_location id="${restartPreferenceId}" rsc="${groupId}" node="${escapeXmlAttr(node)}" score="75"/>`;
  await runToolOk('cibadmin', ['--modify', '--xml-text', `<constraints>${location}</constraints>`], access);
  try {
    await restart();
  } finally {
    await deleteRestartPreference(access);
  }
}

/** Also succeeds if there is none. @throws Failure `cluster-refused`. */
export async function deleteRestartPreference(access: ClusterAccess = {}): Promise<void> {
  await runToolOk('cibadmin', ['--delete', '--xml-text', `<rsc_location id="${restartPreferenceId}"/>`], access);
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
