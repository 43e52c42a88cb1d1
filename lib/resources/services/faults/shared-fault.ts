import { basename } from 'node:path';
import { tokenize } from '../../../host/files/config-tokens';
import { encodeLossless } from '../../../host/files/lossless-text';
import { isBelow } from '../../../host/files/paths';
import { lastRunLog } from '../../../host/programs/unit-log';
import type { Deadline } from '../../../ocf/deadline';
import { exitReasons } from '../../../ocf/exit-reasons';
import { Failure, type Problem } from '../../../ocf/failure';
import type { SiteTable } from '../../../xcat/client';
import { failsEverywhere } from '../../saved-state/failed-starts';
import type { SavedState } from '../../saved-state/saved-state';
import { runCheckerOnTexts } from '../data/checkers';
import { allNodeAddresses } from '../data/peer-addresses';
import { isIsc } from '../dhcp/dhcpd';
import { localInterfaces } from '../dhcp/interface-names';
import { unusableInterfaces } from '../dhcp/unusable-interfaces';
import type { ServiceInstance } from '../selection';
import { xcatdDataFault } from '../xcatd/faults';
import { acceptedFilesForNode, readAcceptedConfig } from './accepted-config';
import {
  type ConfigError,
  type Configuration,
  checkFiles,
  type FileTexts,
  readConfiguration,
  zoneError,
} from './configuration';

// Tells a fault of the shared data, which no restart or failover can cure, from a fault of this host. Starts and monitors both ask here.
// The shared data is blamed only on evidence. Everything else fails over, until a second node has failed too.

/** The check with which Red Hat's unit refuses to start if any zone is bad. named's own lines begin otherwise. */
const zoneCheck = /^\S+\/\S+\/IN: /m;
/** A checker's complaint about a file, library or interface that the other host may have. */
const missingHere = /not found|No such file|Can't open|doesn't (exist|have address)|not present|hooks? librar/i;

/** Returns the fault of the shared data that explains a service's problem, or undefined if the host may be at fault. Never throws. */
export async function sharedFault(
  service: ServiceInstance,
  problem: Problem,
  site: SiteTable,
  savedState: SavedState | undefined,
): Promise<Failure | undefined> {
  if (!savedState) return undefined;
  const evidence =
    service.name === 'xcatd'
      ? xcatdDataFault(problem, site, savedState)
      : configurationFault(service, problem, site, savedState);
  // What cannot be read proves nothing.
  return (
    (await evidence.catch(() => undefined)) ?? failureOnAllNodes(service, problem, savedState).catch(() => undefined)
  );
}

async function configurationFault(
  service: ServiceInstance,
  problem: Problem,
  site: SiteTable,
  savedState: SavedState,
): Promise<Failure | undefined> {
  const { deadline } = savedState;
  if (exitReasons[problem.id].cause !== 'host or configuration') return undefined;
  const current = await readConfiguration(service, site, deadline);
  if (!current) return undefined;
  const accepted = await readAcceptedConfig(service, savedState);
  // If the configuration is lost and none was ever accepted, a restart helps: it has xCAT generate a new one.
  if (current.isLost && !accepted) return undefined;

  const checked = await checkFiles(current, deadline);
  const isEdited = accepted !== undefined && accepted.digest !== current.digest;
  const former = isEdited ? await acceptedFilesForNode(service, accepted, site, savedState) : undefined;
  if (typeof checked === 'object') {
    // If a server has accepted these very files, it is this host that differs.
    if (accepted && !isEdited) return undefined;
    const isMistake = await isEditRejected(checked, current, former, savedState);
    return isMistake ? new RejectedConfig(service, checked.text) : undefined;
  }

  // An edit that has named the wrong interfaces is a fault, unless another host has one of them.
  const sign = former && wrongInterfaces(service, current.files, former, problem);
  if (sign !== undefined && !(await namesPeerInterface(sign, savedState))) return new RejectedConfig(service, sign);

  return zoneFault(service, problem, current, site, deadline);
}

/** Returns a fault if a zone file in the shared data explains a problem of named. */
async function zoneFault(
  service: ServiceInstance,
  problem: Problem,
  current: Configuration,
  site: SiteTable,
  deadline: Deadline,
): Promise<Failure | undefined> {
  if (service.name !== 'named') return undefined;
  // A bad zone explains only a unit that has refused to start because of it, or a server that answers SERVFAIL for that very zone.
  const isRefused = zoneCheck.test(`${problem.message}\n${await lastRunLog(service.units[0] ?? '', deadline)}`);
  if (!isRefused && problem.details?.symptom !== 'servfail') return undefined;
  const error = await zoneError(current, deadline, isRefused ? undefined : (site.domain ?? 'localhost'));
  if (error === undefined) return undefined;

  // The other host has its own version of a file outside the shared data.
  const badFiles = error.match(/(?<=^|; )\/[^\s:]+(?=:\d+:)/g);
  if (badFiles?.some((path) => !isBelow(path, current.following))) return undefined;
  if (current.lacksLocalZone && missingHere.test(error)) return undefined;
  return rejectedZone(error);
}

/**
 * Whether a checker's objection is due to an edit, and would be the same on the other host. `former` has the accepted files, if there are
 * any. A host usually breaks at a restart, and restarts follow edits, so the checker has to pass those on this host.
 */
async function isEditRejected(
  { text, main, line }: ConfigError,
  current: Configuration,
  former: FileTexts | undefined,
  savedState: SavedState,
): Promise<boolean> {
  // The file is missing or empty.
  if (!main) return true;
  const namesLocalFile = text.match(/(?<![\w/.])\/[^\s:'"(),]+/g)?.some((path) => !isBelow(path, current.following));
  if ((namesLocalFile && missingHere.test(text)) || (await namesPeerInterface(text, savedState))) return false;
  // No host has ever run this daemon, so there is nothing to compare. A checker that cannot run here would name no line.
  if (!former || !(main.path in former))
    return line !== undefined && !missingHere.test(text) && (!former || Object.keys(former).length > 0);
  const changed = Object.entries(former).filter(([path, was]) => current.files[path] !== was);
  const kinds = await savedState.storage.kinds(changed.map(([path]) => path));
  // The former text cannot be laid over a deleted file. But a checker that names that file has shown that it works on this host.
  const deleted = changed.filter((_file, index) => kinds[index] === 'absent').map(([path]) => path);
  if (deleted.some((path) => text.includes(basename(path)))) return true;
  const texts = changed
    .filter(([path]) => !deleted.includes(path))
    .map(([path, was]) => [path, encodeLossless(was).toString('latin1')] as const);
  return (await runCheckerOnTexts(main, new Map(texts), savedState.deadline)) === 'accepted';
}

/** Whether a message names an interface that this host lacks and another one has. */
async function namesPeerInterface(message: string, savedState: SavedState): Promise<boolean> {
  const { names } = localInterfaces();
  const words = message.split(/[\s'",;()]+/).filter((word) => !names.includes(word));
  return (await allNodeAddresses(savedState)).some(({ nic }) => words.includes(nic));
}

/** Returns the sign that an edit has named the wrong interfaces, which the checkers do not notice. named and Kea run all the same. */
function wrongInterfaces(
  service: ServiceInstance,
  files: FileTexts,
  former: FileTexts,
  { message, details }: Problem,
): string | undefined {
  // The daemon's own error may follow.
  const notListening = details?.notListening && message.slice(message.indexOf(details.notListening));
  const sign =
    service.name === 'dhcpd' && isIsc(service.units)
      ? !unusableInterfaces(former, localInterfaces()) && unusableInterfaces(files, localInterfaces())
      : listenSettings(former) !== listenSettings(files) && notListening;
  const advice = service.name === 'dhcpd' ? 'site.dhcpinterfaces' : 'its configuration';
  return sign && Object.keys(former).length > 0 ? `${sign}; check ${advice}` : undefined;
}

/** The parts of a configuration that say where the server listens, without comments. */
function listenSettings(files: FileTexts): string {
  const words = Object.values(files).flatMap((content) => Array.from(tokenize(content), ({ text }) => text));
  return String(words.join(' ').match(/(listen-on|"interfaces-config")[^}]*|port\W+\d+/g));
}

/** A service is down because it rejects its configuration. */
export class RejectedConfig extends Failure {
  constructor(
    { name }: ServiceInstance,
    /** What the server has objected to. */
    readonly complaint: string,
  ) {
    super('config-rejected', `${name} is down: ${complaint}`);
  }
}

export function rejectedZone(cause: string): Failure {
  return new Failure('zone-rejected', `named cannot load a zone: ${cause}`);
}

/** Returns a fault if the service has failed to start on two nodes since it last worked. @throws Failure `storage-*`. */
export async function failureOnAllNodes(
  service: ServiceInstance,
  problem: Problem,
  savedState: SavedState,
): Promise<Failure | undefined> {
  if (!mayFailOnBoth(service, problem)) return undefined;
  return (await failsEverywhere(service.name, problem.message, savedState))?.withDetails(problem.details);
}

/** Whether a failure counts towards `fails-everywhere`. An xcatd that does not run always fails: its resource has no use without it. */
export function mayFailOnBoth({ name }: ServiceInstance, { id }: Problem): boolean {
  return name === 'xcatd' ? id === 'xcatd-certificates' : !id.startsWith('storage-');
}
