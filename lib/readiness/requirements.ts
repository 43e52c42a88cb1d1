import { type Accounts, localAccounts } from '../host/accounts';
import { hasSelinux } from '../host/files/atomic-file';
import { fields, listOf, number, oneOf, optional, type TypeOf } from '../host/files/json';
import { matching, safeName, textLine } from '../host/files/text-validators';
import { sortedUnique } from '../host/lists';
import { nicAddresses } from '../host/network/addresses';
import { isSamePort, type ListeningSocket, listeningSockets, type Port } from '../host/network/sockets';
import { procLink, procText } from '../host/programs/processes';
import { unitProcesses } from '../host/programs/unit-processes';
import { selinuxMode } from '../host/selinux/mode';
import { daemonTimeZone, utcOffsetReader } from '../host/time-zone';
import { tableInterfaces } from '../inspection/facts/node-differences';
import { sharedLabels } from '../inspection/facts/selinux';
import { locateServiceNodes, type ServiceNode } from '../inspection/facts/service-nodes';
import { allVirtualAddresses, type Settings } from '../inspection/facts/settings';
import { fileOwners, storageFacts } from '../inspection/facts/shared-directory';
import { hostServicePaths } from '../inspection/facts/unshared-paths';
import { databaseContext } from '../local-services';
import type { Deadline } from '../ocf/deadline';
import { publishRecord, readRecords } from '../pacemaker/attribute-records';
import type { Cib } from '../pacemaker/cib';
import { nodeAttributes } from '../pacemaker/node-attributes';
import { databaseFor, serverKinds } from '../resources/database/engines';
import { catalogue, type ServiceName } from '../resources/services/catalogue';
import { unitProgram } from '../resources/services/packages';
import { startedState } from '../resources/services/started-services';
import { tftpPort } from '../resources/services/xcatd/service';
import { readConnection } from '../xcat/cfgloc';
import type { SiteTable } from '../xcat/client';
import type { DatabaseEngine } from '../xcat/layout';
import { modulesInUse } from '../xcat/perl-modules';
import type { TableInterfaces } from '../xcat/records/data-set-origin';
import { interfacesShape, ownersFields } from '../xcat/records/validators';
import type { TableRows } from '../xcat/references/rows';
import type { TableCache } from '../xcat/table-cache';
import { cached, loadCached, saveCached } from './cache';
import { lastFileChange } from './comparison/changes';
import { activeGateways, gatewayAddresses, gatewaysShape } from './gateway';
import { portFields, type ServicePort } from './messages';
import type { Occasion } from './questions';
import { activeDisks, disksShape } from './shared-disks';
import { type WebRequirements, webRequirements, webRequirementsShape } from './web-server';

const serviceShape = fields({
  name: safeName,
  units: listOf(safeName),
  sockets: listOf(fields({ ...portFields, address: textLine })),
  /** The executables of the processes that hold these sockets, and the local accounts that they run as. */
  programs: listOf(matching(/^\/[^\p{Cc}]+$/u)),
  users: listOf(textLine),
  groups: listOf(textLine),
});

/** A service or database server, as it runs on the active node. */
export interface NeededService extends TypeOf<typeof serviceShape> {}

/** Validated strictly, because the passive node passes these names to perl, ldd, systemctl and the C library as root. */
const needsShape = fields({
  services: listOf(serviceShape),
  /** The database server, if no service node needs to reach it. */
  localService: optional(safeName),
  modules: optional(listOf(matching(/^\w+(::\w+)*$/))),
  locales: optional(listOf(safeName)),
  interfaces: optional(interfacesShape),
  /** The owners of shared files, and the node that the data came from. */
  owners: optional(fields({ ...ownersFields, from: optional(textLine) })),
  web: optional(webRequirementsShape),
  gateways: optional(gatewaysShape),
  /** What the configurations of services name outside the shared data. */
  paths: optional(listOf(fields({ unit: safeName, path: textLine }))),
  disks: optional(disksShape),
  /** For a drill, which may run on a passive node. */
  serviceNodes: optional(listOf(fields({ name: textLine, ip: optional(matching(/^[\d.]+$/)) }))),
  /** The seconds by which the times that xCAT records are ahead of UTC. */
  utcOffset: optional(number),
  /** Why the shared data lacks SELinux labels, if it does or may. */
  labelFault: optional(oneOf(['disabled', 'storage', 'files', 'unknown'])),
});

/**
 * What the management node needs of a host, as the active node finds it. A passive node can read neither xCAT's tables nor, with DRBD, the
 * shared directory. A part that the active node could not find out is undefined.
 */
export interface Requirements extends TypeOf<typeof needsShape> {}

export async function readRequirements(node: string, deadline: Deadline): Promise<Requirements | undefined> {
  const needs = (await readRecords(nodeAttributes.testNeeds, needsShape, deadline)).get(node);
  if (needs?.utcOffset !== undefined) await saveCached(`utc-offset-${node}`, needs.utcOffset);
  return needs;
}

/** What a node published when it was last active. Its attributes are gone once it has been fenced. */
export function lastUtcOffset(node: string): number | undefined {
  return loadCached(`utc-offset-${node}`);
}

/** Collects and publishes the needs, on the active node. What takes long is cached until a file changes. @throws Failure as runOk. */
export async function publishRequirements(
  settings: Settings,
  cib: Cib,
  occasion: Occasion,
  readTables: TableCache,
  deadline: Deadline,
): Promise<Requirements> {
  const { database, directory } = settings;
  const accounts = localAccounts();
  const virtual = allVirtualAddresses(settings).map(({ ip }) => ip);
  const ifKnown = <T>(part: Promise<T>) => part.catch(() => undefined);
  const key = lastFileChange();
  const limit = () => deadline.within(occasion === 'move' ? 5000 : 20_000);
  const owners = await ifKnown(
    cached('owners', async () => fileOwners(directory, await storageFacts(directory, limit()), limit()), { key }),
  );
  const services = await neededServices(database, accounts, deadline);
  const held = await nicAddresses(deadline);
  const ofTables = { key, maxSeconds: 600, isCurrent: () => occasion !== 'check' };
  const locate = (): Promise<ServiceNode[]> => locateServiceNodes(virtual, limit());
  const serviceNodes = database === 'sqlite' ? undefined : await ifKnown(cached('service-node-list', locate, ofTables));
  const heldVirtual = held.filter(({ ip }) => virtual.includes(ip));
  const tables = () => readTables(['site', 'networks', 'linuximage'], limit);
  const gateways = await ifKnown(
    cached('gateways', async () => gatewayAddresses(heldVirtual, await tables()), ofTables),
  );
  const needs: Requirements = {
    services,
    localService: serviceNodes?.length === 0 ? database : undefined,
    serviceNodes,
    utcOffset: utcOffsetReader(daemonTimeZone())(Date.now() / 1000),
    modules: await ifKnown(cached('modules-in-use', () => modulesInUse(database, deadline), { key })),
    locales: database === 'postgresql' ? await ifKnown(databaseLocales(limit())) : [],
    interfaces: await ifKnown(cached('interfaces', async () => interfacesInTables(await tables()), ofTables)),
    web: await ifKnown(cached('web', () => neededOfWebServer(services, settings, tables, limit), ofTables)),
    gateways: gateways && (await ifKnown(activeGateways(gateways, held, limit()))),
    paths: await ifKnown(cached('paths', async () => neededPaths(settings, cib), ofTables)),
    disks: await ifKnown(activeDisks(cib, limit())),
    labelFault: await labelFault(settings, limit()).catch(() => 'unknown' as const),
    owners,
  };
  await publishRecord(nodeAttributes.testNeeds, needs, deadline);
  return needs;
}

/** What cannot be tested, because the active node could not find it out. */
export function unknownRequirements({ modules, locales, interfaces, owners, web, gateways }: Requirements): string[] {
  const parts = {
    'Perl modules': modules,
    locales,
    "the interfaces in xCAT's tables": interfaces,
    'the owners of shared files': owners,
    "the web server's URLs": web,
    'the gateways': gateways,
  };
  return Object.entries(parts).flatMap(([name, part]) => (part === undefined ? [name] : []));
}

/** Apache's control program; undefined if the management node runs no web server. */
export function webServerProgram(services: readonly NeededService[]): string | undefined {
  return unitProgram(services.find(({ name }) => name === 'http')?.units[0] ?? '');
}

async function neededOfWebServer(
  services: readonly NeededService[],
  settings: Settings,
  tables: () => Promise<TableRows>,
  limit: () => Deadline,
): Promise<WebRequirements> {
  const program = webServerProgram(services);
  const port = services.find(({ name }) => name === 'http')?.sockets[0]?.port;
  if (program === undefined || port === undefined) return { port: 80, addresses: [], urls: [] };
  return webRequirements(program, port, settings, await tables(), limit());
}

async function labelFault(
  { directory, attachments }: Settings,
  deadline: Deadline,
): Promise<Requirements['labelFault']> {
  if (!hasSelinux()) return 'disabled';
  // A single file that is denied here already is no reason against a takeover.
  const search = selinuxMode() === 'enforcing' ? 'tops' : 'sample';
  const { areHeld, mislabelled } = await sharedLabels(directory, attachments, search, deadline);
  if (!areHeld) return 'storage';
  return mislabelled.length > 0 ? 'files' : undefined;
}

/** A node attribute is small. */
const mostPaths = 20;

function neededPaths({ directory, attachments }: Settings, cib: Cib): Requirements['paths'] {
  const site = startedState.all()[0]?.site;
  const shared = { directory, paths: attachments.map(({ path }) => path), isAttached: true, cib };
  return site ? hostServicePaths(site, shared).slice(0, mostPaths) : [];
}

/** Each port of the services once. */
export function uniquePorts(
  services: readonly { readonly name: string; readonly sockets: readonly Port[] }[],
): ServicePort[] {
  const ports = services.flatMap(({ name, sockets }) =>
    sockets.map(({ protocol, port }) => ({ protocol, port, service: name })),
  );
  return ports.filter((port, at) => ports.findIndex((other) => isSamePort(port, other)) === at);
}

/** The ports that the firewall has to let in. */
export function publicPorts(needs: Requirements): ServicePort[] {
  return uniquePorts(needs.services).filter(({ service }) => service !== needs.localService);
}

/** The ports at which the readiness test probes the firewall. */
export function probedPorts(needs: Requirements): ServicePort[] {
  const others = (needs.web?.otherPorts ?? []).map(
    ({ port }): ServicePort => ({ protocol: 'tcp', port, service: 'http' }),
  );
  return [...publicPorts(needs), ...others];
}

async function neededServices(
  database: DatabaseEngine,
  accounts: Accounts,
  deadline: Deadline,
): Promise<NeededService[]> {
  const listening = await listeningSockets(deadline);
  const started = startedState.all().flatMap(({ services, idle = [], site }) =>
    // xCAT starts an idle console server when the first console is defined.
    [...services.map(({ name }) => name), ...idle].map((name) => ({
      name,
      units: catalogue[name].units(),
      ports: servicePorts(name, site),
    })),
  );
  const servers =
    database === 'sqlite'
      ? []
      : [{ name: database, units: databaseFor(database).runningUnits(), ports: [await databasePort(deadline)] }];
  return [...new Map([...started, ...servers].map((one) => [one.name, one])).values()]
    .map(({ name, units, ports }) => {
      const sockets = listening.filter((socket) => ports.some((port) => isSamePort(port, socket)));
      return neededService(name, units, sockets, accounts);
    })
    .filter(({ units }) => units.length > 0);
}

/**
 * Describes a service by those of its installed units that run, and those sockets at its ports that belong to it. The lists are sorted, so
 * that the attribute changes only with its content.
 */
function neededService(
  name: string,
  installed: readonly string[],
  atPorts: readonly ListeningSocket[],
  accounts: Accounts,
): NeededService {
  const isInKernel = name === 'nfs' && atPorts.length > 0;
  const units = installed.filter((unit, at) => unitProcesses(unit).length > 0 || (isInKernel && at === 0));
  const processes = units.flatMap(unitProcesses);
  const sockets = atPorts.filter(({ pids }) => isInKernel || pids.some((pid) => processes.includes(pid)));
  const holders = sortedUnique(sockets.flatMap(({ pids }) => pids));
  const statuses = holders.map((pid) => procText(`${pid}/status`));
  const idsOf = (field: RegExp) => statuses.map((text) => Number(field.exec(text)?.[1]));
  const socketTexts = sockets.map(({ protocol, port, address }) => JSON.stringify({ protocol, port, address }));
  return {
    name,
    units,
    sockets: sortedUnique(socketTexts).map((text) => JSON.parse(text)),
    // An upgrade may have replaced the file.
    programs: sortedUnique(holders.flatMap((pid) => procLink(`${pid}/exe`)?.replace(/ \(deleted\)$/, '') ?? [])),
    users: Object.keys(accountsWithIds(accounts.users, idsOf(/^Uid:\s+\d+\s+(\d+)/m))),
    groups: Object.keys(accountsWithIds(accounts.groups, idsOf(/^Gid:\s+\d+\s+(\d+)/m))),
  };
}

export function servicePorts(name: ServiceName, site: SiteTable): Port[] {
  const ofXcatd = { ...catalogue.xcatd, tcp: [site.xcatdPort, site.installPort], udp: [site.xcatdPort, tftpPort] };
  const { tcp = [], udp = [], portOf } = name === 'xcatd' ? ofXcatd : catalogue[name];
  const named = portOf?.(site);
  return [
    ...(named === undefined ? tcp : [named]).map((port) => ({ protocol: 'tcp', port }) as const),
    ...udp.map((port) => ({ protocol: 'udp', port }) as const),
  ];
}

async function databasePort(deadline: Deadline): Promise<Port> {
  return { protocol: 'tcp', port: (await readConnection(deadline)).port };
}

/** PostgreSQL does not start without the locales of its settings, and opens no database without that database's. */
async function databaseLocales(deadline: Deadline): Promise<string[]> {
  const question = `SELECT unnest(ARRAY[datcollate::text, datctype::text]) FROM pg_database WHERE datname = current_database()
    UNION SELECT setting FROM pg_settings WHERE name IN ('lc_messages', 'lc_monetary', 'lc_numeric', 'lc_time')`;
  const connection = await readConnection(deadline);
  const { code, stdout } = await serverKinds.postgresql.query(question, connection, databaseContext(deadline));
  if (code !== 0) throw new Error('the database does not answer');
  return sortedUnique(stdout.split('\n').filter(Boolean));
}

function interfacesInTables({ site = [], networks = [] }: TableRows): TableInterfaces {
  return tableInterfaces(site, networks);
}

/** The first account name for each of these UIDs or GIDs. */
function accountsWithIds(accounts: Accounts['users'], numbers: readonly number[]): Accounts['users'] {
  const entries = Object.entries(accounts);
  return Object.fromEntries(
    sortedUnique(numbers).flatMap((number) => entries.filter(([, its]) => its === number).slice(0, 1)),
  );
}
