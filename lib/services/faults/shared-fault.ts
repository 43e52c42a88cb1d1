import { dirname, join } from 'node:path';
import { lastRunText } from '../../host/programs/unit-log';
import { sharedStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { exitReasons } from '../../ocf/exit-reasons';
import { Failure } from '../../ocf/failure';
import type { RoleState } from '../../role-state/role-state';
import { readTableFile, type SiteTable } from '../../xcat/client';
import { interfacesHere } from '../dhcp/interface-names';
import { unusableInterfaces } from '../dhcp/unusable-interfaces';
import type { ServiceInstance } from '../selection';
import { policyObstacle } from '../xcatd/policy';
import { readAccepted } from './accepted-config';
import { type Configuration, configurationError, isIscDhcpd, readConfiguration, zoneError } from './configuration';
import { failedNodes } from './failed-starts';

// Tells a fault of the shared data, which no restart or failover can cure, from a fault of this host. Starts and monitors both ask here.
// The shared data is blamed only on evidence. Everything else fails over, until a second node has failed too.

/** How a bad zone shows: in named's answer, or in the check with which Red Hat's unit refuses to start. */
const badZone = /SERVFAIL|^\S+\/\S+\/IN: /m;
/** A checker's complaint about a file, library or interface that the other host may have. */
const missingHere = /not found|No such file|Can't open|doesn't exist|not present|hooks? librar/i;

/** Returns the fault of the shared data that explains a service's problem, or undefined if the host may be at fault. Never throws. */
export async function sharedFault(
  service: ServiceInstance,
  problem: Failure,
  site: SiteTable,
  roleState: RoleState | undefined,
): Promise<Failure | undefined> {
  if (!roleState) return undefined;
  try {
    const fault = await (service.name === 'xcatd'
      ? xcatdFault(problem, roleState)
      : configurationFault(service, problem, site, roleState));
    return fault ?? (await failureEverywhere(service, problem, roleState));
  } catch {
    // Storage or a database that does not answer proves nothing.
    return undefined;
  }
}

async function configurationFault(
  service: ServiceInstance,
  problem: Failure,
  site: SiteTable,
  roleState: RoleState,
): Promise<Failure | undefined> {
  const { deadline } = roleState;
  const current =
    exitReasons[problem.id].cause === 'host or configuration'
      ? await readConfiguration(service, site, deadline)
      : undefined;
  if (!current) return undefined;
  const accepted = await readAccepted(service, roleState);
  // With nothing to lose, a restart has xCAT generate the configuration.
  if (current.isLost && !accepted) return undefined;
  const isEdited = accepted !== undefined && accepted.digest !== current.digest;
  const error = await configurationError(service, current, deadline);
  // If a server has accepted these very files, it is this host that differs.
  if (error !== undefined)
    return isEdited || !(accepted || missingHere.test(error)) ? rejectedConfig(service, error) : undefined;
  const deafness = isEdited ? wrongInterfaces(service, current, problem) : undefined;
  if (deafness !== undefined) return rejectedConfig(service, deafness);
  if (service.name !== 'named') return undefined;
  const isZone = badZone.test(problem.message) || badZone.test(await lastRunText(service.units[0] ?? '', deadline));
  const zone = isZone ? await zoneError(current, deadline) : undefined;
  return zone === undefined || (current.lacksLocalZone && missingHere.test(zone)) ? undefined : rejectedZone(zone);
}

/** Returns the sign that a configuration names the wrong interfaces, which the checkers do not notice. named and Kea run all the same. */
function wrongInterfaces(service: ServiceInstance, { files }: Configuration, { message }: Failure): string | undefined {
  const sign = isIscDhcpd(service)
    ? unusableInterfaces(files, interfacesHere())
    : /(no process listens|does not listen) on .*/.exec(message)?.[0];
  return sign && `${sign}; check ${service.name === 'dhcpd' ? 'site.dhcpinterfaces' : 'its configuration'}`;
}

function rejectedConfig({ name }: ServiceInstance, cause: string): Failure {
  return new Failure('config-rejected', `${name} is down: ${cause}`);
}

export function rejectedZone(cause: string): Failure {
  return new Failure('zone-rejected', `named cannot load a zone: ${cause}`);
}

async function xcatdFault({ id }: Failure, roleState: RoleState): Promise<Failure | undefined> {
  if (id === 'xcatd-denies') return policyFault(roleState.deadline);
  return id === 'xcatd-certificates' ? missingCertificate(roleState) : undefined;
}

async function missingCertificate({ directory, deadline }: RoleState): Promise<Failure | undefined> {
  for (const file of ['/root/.xcat/client-cred.pem', '/etc/xcat/cert/server-cred.pem']) {
    const paths = [file, join(dirname(file), 'ca.pem')];
    const kinds = await sharedStorage(directory, deadline).kinds(paths.map((path) => directory + path));
    const missing = paths.filter((_path, index) => kinds[index] === 'absent');
    // If both are gone, something may be mounted over their directory on this host.
    if (missing.length === 1)
      return new Failure('certificate-missing', `${missing[0]} is missing, so xcatd refuses root's requests`);
  }
  return undefined;
}

/** xcatd gives the same answer when it has lost its database, so the table is read without xcatd. */
async function policyFault(deadline: Deadline): Promise<Failure | undefined> {
  const rules = await readTableFile('policy', deadline);
  // Without the database, every table looks empty.
  if (rules.length === 0 && (await readTableFile('site', deadline)).length === 0) return undefined;
  const obstacle = policyObstacle(rules);
  return obstacle === undefined ? undefined : new Failure('policy-denies', obstacle);
}

/** Returns a fault if the service has failed to start on two nodes since it last worked. @throws Failure `storage-*`. */
export async function failureEverywhere(
  service: ServiceInstance,
  problem: Failure,
  roleState: RoleState,
): Promise<Failure | undefined> {
  const nodes = mayBeShared(service, problem) ? await failedNodes(service.name, roleState) : [];
  if (nodes.length < 2) return undefined;
  return new Failure('fails-everywhere', `${service.name} failed on ${nodes.join(' and ')}: ${problem.message}`);
}

/** Whether a failure counts towards `fails-everywhere`. An xcatd that does not run always fails: its resource has no use without it. */
export function mayBeShared({ name }: ServiceInstance, { id }: Failure): boolean {
  return name === 'xcatd' ? id === 'xcatd-certificates' : !id.startsWith('storage-');
}
