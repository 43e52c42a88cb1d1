import { type Message, problem, toFailure, warning } from '../../findings/finding';
import { type Remedy, remedy } from '../../findings/remedy';
import { readLocalFile } from '../../host/files/local-file';
import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { type ClusterAccess, queryCib, runToolOk } from '../../pacemaker/access';
import { type Cib, clusterNodes, fencingSetting, findResource } from '../../pacemaker/cib';
import { corosyncConf } from '../../pacemaker/corosync';
import { fenceId, lacksUnfencing, readDevices } from '../../pacemaker/fencing/devices';
import { deviceOf, type Fencing, levelsFor, readFencing } from '../../pacemaker/fencing/topology';
import { draftPatch } from '../change/draft';
import { buildModel } from '../configuration/model';
import { render } from '../configuration/render';
import type { GroupOptions } from '../configuration/resources';
import { bannedNodes, registeredParameters } from '../state/group';
import { fencingGap, unusedDevices } from './gaps';
import { isArbitrated, plannedFencing } from './plan';
import { type FenceDeviceSpec, type FenceOptions, missingCommaWarnings, strippedValueWarnings } from './request';
import { inspectDevice, inspectDevices } from './traits';

// Refuses fencing that would not work, and warns about devices that will not have the expected effect.

/** The part of a registration that concerns fencing. */
export interface FencingRequest {
  readonly fences?: readonly FenceDeviceSpec[] | undefined;
  readonly noFencing?: boolean | undefined;
  /** The nodes that can run the group. Default: all that an earlier --nodes has not excluded. */
  readonly nodes?: readonly string[] | undefined;
  /** Nodes that are about to be removed from the cluster. */
  readonly unlisted?: readonly string[] | undefined;
}

/**
 * Checks the fencing that the registration will lead to, and returns warnings.
 * @throws Failure `fence-unknown`, `no-fencing`, `value-altered`, `bad-option` (2).
 */
export async function reviewFencing(
  cib: Cib,
  requested: readonly FenceDeviceSpec[],
  options: GroupOptions & FenceOptions & Pick<FencingRequest, 'nodes' | 'unlisted'>,
  deadline: Deadline,
): Promise<Message[]> {
  const { ip, directory, fencing, nodes, unlisted } = options;
  const { existing, fences } = await examineFencing(cib, { fences: requested, noFencing: !fencing, nodes, unlisted });
  const added = fences.filter(({ node }) => !findResource(cib, fenceId(node)));
  await requireStorableDevices(added, { ip, directory }, { deadline });
  const members = fencing ? clusterNodes(cib).filter((node) => !unlisted?.includes(node)) : [];
  return [
    ...(options.fences ?? []).flatMap(missingCommaWarnings),
    ...fencingWarnings(cib, fences),
    ...gapWarnings(plannedFencing(existing, fences), members, readLocalFile(corosyncConf) ?? ''),
  ];
}

/** Warns of members that cannot be fenced. That holds up the cluster even if they never run the group. */
export function gapWarnings(planned: Fencing, members: readonly string[], corosync: string): Message[] {
  return members.flatMap((node) => {
    const gap = fencingGap(planned, node, corosync);
    // Pacemaker goes on after storage fencing.
    if (!gap || gap.isStorageOnly) return [];
    return warning(
      `${gap.evidence}, so while ${node} is lost, the management node can neither restart nor move`,
      gap.remedy,
    );
  });
}

/**
 * Returns the cluster's fencing and the requested devices, with the traits from their agents' meta-data. Verifies that each node can be
 * fenced. @throws Failure `fence-unknown`, `no-fencing`.
 */
export async function examineFencing(cib: Cib, request: FencingRequest) {
  const existing = readFencing(cib, await inspectDevices(cib));
  const inspected = (request.fences ?? []).map((fence) =>
    deviceOf(existing, fenceId(fence.node)) ? fence : withTraits(fence),
  );
  const fences = await Promise.all(inspected);
  if (!request.noFencing) {
    const exempt = [...(request.unlisted ?? []), ...bannedNodes(cib)];
    const nodes = request.nodes ?? clusterNodes(cib).filter((node) => !exempt.includes(node));
    requireFencing(cib, plannedFencing(existing, fences), nodes, readLocalFile(corosyncConf) ?? '');
  }
  return { existing, fences };
}

/**
 * Adds the agent's traits, and rejects a device that cannot work. Pacemaker would accept it, and fail only when it has to fence. @throws
 * Failure `fence-unknown`.
 */
async function withTraits(fence: FenceDeviceSpec): Promise<FenceDeviceSpec> {
  const { node, agent, params } = fence;
  const unusable = (evidence: string, advice: Remedy) => toFailure('fence-unknown', problem(evidence, advice));
  const traits = await inspectDevice(fence);
  if (traits === undefined) {
    const advice = remedy`install it (fence-agents), or correct its name; this lists them: ${{ command: 'stonith_admin --list-installed' }}`;
    throw unusable(`--fence ${node}=${agent}: this node has no fence agent ${agent}`, advice);
  }
  if (agent === 'fence_sbd' && traits.msgwaitMs === undefined) {
    const advice = remedy`check the disk with ${{ command: 'sbd -d DISK dump' }}`;
    throw unusable(`cannot read the msgwait of the SBD disk ${params.devices ?? ''}`, advice);
  }
  return { ...fence, traits };
}

/** Requires that every node can be fenced, because otherwise two nodes could write to the shared storage. @throws Failure `no-fencing`. */
export function requireFencing(cib: Cib, planned: Fencing, nodes: readonly string[], corosync: string): void {
  const { enabled, offBy } = fencingSetting(cib);
  if (!enabled) throw withoutFencing(`fencing is turned off in the cluster (${offBy}=false)`, 'turn it on');
  if (!planned.devices.some(({ isEnabled, kind }) => isEnabled && kind !== 'arbiter')) {
    const advice = remedy`give one for each node with --fence, or configure them: ${{ createDevice: 'any' }}`;
    throw withoutFencing('the cluster has no fencing device that is enabled', advice);
  }
  // Storage fencing keeps the data safe, so a pair that runs with it can still be maintained.
  const isRegistered = registeredParameters(cib) !== undefined;
  const gap = nodes
    .flatMap((node) => fencingGap(planned, node, corosync) ?? [])
    .find(({ isStorageOnly }) => !(isStorageOnly && isRegistered));
  if (gap) throw toFailure('no-fencing', gap);
}

function withoutFencing(seen: string, advice: Remedy): Failure {
  const evidence = `${seen}, and without fencing a node that is cut off may still write to the shared data`;
  const waiver = 'or accept the risk with --no-fencing, which sets stonith-enabled=false';
  return toFailure('no-fencing', problem(evidence, [advice, waiver]));
}

/** Returns warnings about devices that will not have the effect that the administrator expects. */
export function fencingWarnings(cib: Cib, fences: readonly FenceDeviceSpec[]): Message[] {
  const planned = plannedFencing(readFencing(cib), fences);
  const unused = planned.nodes.flatMap(({ name }) =>
    unusedDevices(planned, name)
      .filter(
        ({ id }) => levelsFor(planned, name).some(isArbitrated) || fences.some(({ node }) => fenceId(node) === id),
      )
      .map(
        ({ id }) => `the fencing levels of ${name} do not name ${id}, so Pacemaker will not use it: add a level for it`,
      ),
  );
  return [...fences.flatMap(strippedValueWarnings), ...unused];
}

/**
 * Verifies that the CIB has these devices exactly as requested. Otherwise a password that was altered on its way there would be noticed only
 * when a fencing fails. The error contains no values. @throws Failure `value-altered`.
 */
export function verifyStoredDevices(fences: readonly FenceDeviceSpec[], cib: Cib): void {
  for (const { node, params, traits } of fences) {
    const id = fenceId(node);
    const stored = readDevices(cib, { [id]: traits }).find((device) => device.id === id);
    const altered = Object.keys(params).filter((name) => stored?.params[name] !== params[name]);
    if (stored && lacksUnfencing(stored)) altered.push('meta provides');
    if (altered.length === 0) continue;
    const advice = 'use only ASCII characters in the value, and check the templates if you have your own';
    throw new Failure('value-altered', `${altered.join(', ')} of ${id} did not arrive in the CIB unchanged: ${advice}`);
  }
}

/** Loads devices into an empty configuration, to see whether this node's Pacemaker can store them. @throws Failure `value-altered`. */
async function requireStorableDevices(
  fences: readonly FenceDeviceSpec[],
  options: GroupOptions,
  access: ClusterAccess,
): Promise<void> {
  if (fences.length === 0) return;
  const { stdout: empty } = await runToolOk('cibadmin', ['--empty'], access);
  await draftPatch(empty, access, async (draft) => {
    const input = render(buildModel(options, { fences }), 'cib');
    await runToolOk('cibadmin', ['--modify', '--allow-create', '--xml-pipe'], draft.access, { input });
    verifyStoredDevices(fences, await queryCib(draft.access));
  });
}
