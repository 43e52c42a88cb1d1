import { dirname, resolve } from 'node:path';
import { resolveLinks } from '../../../host/files/atomic-file';
import {
  type ConfigFiles,
  changedFiles,
  readConfigFiles,
  statementsOf,
  utf8Path,
  writeConfigFiles,
} from '../../../host/files/config-files';
import { findBlocks } from '../../../host/files/config-statements';
import { type Token, unquoted } from '../../../host/files/config-tokens';
import { readLocalFile } from '../../../host/files/local-file';
import { isBelow } from '../../../host/files/paths';
import { sameNetwork } from '../../../host/network/ip-address';
import { localIps } from '../../../host/network/local-ips';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { startUnit, stopUnit } from '../../../host/programs/units';
import type { Deadline } from '../../../ocf/deadline';
import type { SiteTable } from '../../../xcat/client';
import type { ConfiguredPath } from '../../../xcat/data-paths';
import type { ServerReplacements } from '../../../xcat/references/replace-servers';
import { catalogue, unitsOf } from '../catalogue';
import { dhcpUnits, iscConfPaths } from '../dhcp/dhcpd';
import { iscFailoverPeers, iscSettings, iscSubnet } from '../dhcp/isc-conf';
import { kea } from '../dhcp/kea';
import { keaSettings, keaSubnet, keaValues, memberTokens } from '../dhcp/kea-conf';
import { namedSettings } from '../dns/listen-on';
import { absoluteName, nonZonePaths, parseZones, readNamedConf, stockZones, zoneIncludes } from '../dns/named-conf';
import type { ServiceInstance } from '../selection';
import { isGeneratedByXcat } from '../service';
import { checkNewConfig, dhcpMainConfig, type MainConfig } from './checkers';
import { goconserverSettings, readConserverFiles } from './console-conf';
import { replaceHosts, type SettingsReader } from './settings';

// The DNS, DHCP and console configuration of this node, with all that the site has added by hand. The set-up and the removal change only
// the addresses in it.

/** The configuration of one server program. */
export interface DaemonConfig {
  readonly service: ServiceInstance;
  readonly files: ConfigFiles;
  /** `serving`: the management node can run on it. `edited`: it cannot, but it is not what the package installed either. */
  readonly state: 'serving' | 'edited' | 'unused';
  /** Further files and directories that it names, and that must be shared. */
  readonly places: readonly string[];
  /** What else the server needs in order to start. Each host may have its own. */
  readonly hostPaths?: readonly string[];
  readonly settings: SettingsReader;
  /** The files to give to the server's checker. */
  readonly mainFiles?: readonly MainConfig[];
  /** The addresses or URLs of the partners in the DHCP server's own failover protocol. */
  readonly partners?: readonly Token[];
}

/** They hold the hosts of makedhcp too. */
export const iscLeases = ['/var/lib/dhcp/dhcpd.leases', '/var/lib/dhcpd/dhcpd.leases', '/var/lib/dhcp/db/dhcpd.leases'];
/** Included files that belong to the host. */
const hostFiles = ['/etc/crypto-policies', '/etc/named.root.key', '/etc/rndc.key', '/etc/named.conf.include'];
/** Directories that have other programs' files too. */
const commonDirectories = /^\/(?:[^/]*|var\/(?:log|adm|lib|cache))$/;
const volatile = ['/dev', '/proc', '/run', '/tmp', '/var/run', '/var/tmp'];
const stopMs = 20_000;

type Reading = Omit<DaemonConfig, 'service'>;

/** Returns the configurations of the installed servers. Throws as readConfigFiles. */
export function daemonConfigs(site: SiteTable): DaemonConfig[] {
  const readers: readonly [ServiceInstance, () => Reading][] = [
    [{ name: 'named', units: unitsOf('named') }, () => readNamedSetup(site)],
    [{ name: 'dhcpd', units: dhcpUnits('isc') }, readIscSetup],
    [{ name: 'dhcpd', units: dhcpUnits('kea') }, readKeaSetup],
    [{ name: 'conserver', units: unitsOf('conserver') }, readConserverSetup],
    [{ name: 'goconserver', units: unitsOf('goconserver') }, readGoconserverSetup],
  ];
  return readers.flatMap(([service, read]) => (service.units.length > 0 ? { service, ...read() } : []));
}

function readNamedSetup(site: SiteTable): Reading {
  const files = readNamedConf(site);
  const allZones = parseZones(files);
  const zones = allZones.filter(({ name }) => !stockZones.test(name));
  const isServing =
    [...files.values()].some(isGeneratedByXcat) || zones.some(({ name }) => name === absoluteName(site.domain ?? ''));
  const isEdited = zones.length > 0 || findBlocks(statementsOf(files), 'forwarders').length > 0;
  const { places, logs, inputs } = nonZonePaths(files);
  const isInCommonDirectory = (log: string) => commonDirectories.test(dirname(log));
  const isLasting = (path: string) => !isBelow(path, volatile);
  return {
    files,
    state: stateOf(isServing, isEdited),
    places: [
      ...zones.flatMap(({ file, isWritten }) => (file && isWritten ? dirname(file) : (file ?? []))),
      ...zoneIncludes(zones, files),
      ...[...places, ...logs.filter((log) => !isInCommonDirectory(log)).map(dirname)].filter(isLasting),
    ],
    hostPaths: [
      ...allZones.flatMap(({ name, file }) => (name === '.' && file) || []),
      ...inputs,
      ...logs.filter(isInCommonDirectory),
    ].filter(isLasting),
    // named goes on listening on this host's addresses: running nodes may still ask there.
    settings: (texts, hosts) =>
      namedSettings(texts, hosts, (ip) => (localIps().includes(ip) ? undefined : hosts.get(ip))),
    mainFiles: [...files.keys()].slice(0, 1).map((path) => ({ server: 'named', path })),
  };
}

function readIscSetup(): Reading {
  const files = readConfigFiles(...iscConfPaths);
  const statements = statementsOf(files);
  const subnets = statements.flatMap((statement) => iscSubnet(statement) ?? []);
  const here = localIps();
  const isServing = subnets.some(({ ip, prefix }) => here.some((own) => sameNetwork(own, ip, prefix)));
  const leases = statements
    .filter(({ keyword }) => keyword === 'lease-file-name')
    .map(({ values }) => resolve('/', utf8Path(unquoted(values.at(-1)))));
  return {
    files: new Map([...files, ...plainFiles([...iscLeases, ...leases])]),
    state: stateOf(isServing, subnets.length + findBlocks(statements, 'host').length > 0),
    places: leases.map(dirname),
    settings: iscSettings,
    mainFiles: [...files.keys()].slice(0, 1).map((path) => ({ server: 'dhcpd', path })),
    partners: iscFailoverPeers(statements),
  };
}

function readKeaSetup(): Reading {
  const files = readConfigFiles(...kea.files);
  const values = keaValues(files);
  const pathsOf = (owner: string, key: string) =>
    memberTokens(values, owner, key)
      .map((token) => utf8Path(unquoted(token)))
      .filter((path) => path.startsWith('/'));
  // The package's example has networks in 192.0.0.0/16.
  const isServing = values.flatMap((value) => keaSubnet(value) ?? []).some(({ ip }) => !ip.startsWith('192.0.'));
  return {
    files,
    state: stateOf(isServing, false),
    places: pathsOf('lease-database', 'name').map(dirname),
    hostPaths: [...pathsOf('hooks-libraries', 'library'), ...pathsOf('parameters', 'name')],
    settings: keaSettings,
    mainFiles: kea.files.flatMap((path) => dhcpMainConfig(path) ?? []),
    partners: memberTokens(values, 'peers', 'url'),
  };
}

/** conserver's files keep their addresses: they are those of trusted hosts and terminal servers. */
function readConserverSetup(): Reading {
  const state = stateOf(catalogue.conserver.idleReason?.() === undefined, false);
  return { files: readConserverFiles(), state, places: [], settings: () => [] };
}

function readGoconserverSetup(): Reading {
  const { generator, idleReason } = catalogue.goconserver;
  const state = stateOf(idleReason?.() === undefined, false);
  return { files: plainFiles(generator?.writes ?? []), state, places: [], settings: goconserverSettings };
}

function stateOf(isServing: boolean, isEdited: boolean): DaemonConfig['state'] {
  if (isServing) return 'serving';
  return isEdited ? 'edited' : 'unused';
}

function plainFiles(paths: readonly string[]): ConfigFiles {
  const texts = paths.map((path) => [path, readLocalFile(path, 'latin1')] as const);
  return new Map(texts.flatMap(([path, text]) => (text === undefined ? [] : [[path, text]])));
}

/** The files that these configurations include or name, for `unsharedPaths`. Throws system errors. */
export function includedFiles(configurations: readonly DaemonConfig[], { bindConfig }: SiteTable): ConfiguredPath[] {
  return configurations
    .filter(({ state }) => state === 'serving')
    .flatMap(({ service, files, places }) => {
      const saved = [...(catalogue[service.name].data?.files ?? []), bindConfig];
      const paths = [...files.keys(), ...places].filter((path) => !saved.includes(path) && !isBelow(path, hostFiles));
      const namedBy = `the configuration of ${service.units[0]}`;
      return [...new Set(paths.map(resolveLinks))].map((path) => ({ namedBy, path, kind: 'configuration' as const }));
    });
}

/** The files of a configuration that name one of the servers, with their new texts. */
export function readdressedFiles({ files, settings }: DaemonConfig, exchange: ServerReplacements): ConfigFiles {
  return changedFiles(files, replaceHosts(files, exchange, settings));
}

/** Why the new texts of a configuration must not be installed, if its server rejects them. Throws as readConfigFiles. */
export async function rewriteProblem(
  { mainFiles = [] }: DaemonConfig,
  rewritten: ConfigFiles,
  deadline: Deadline,
): Promise<string | undefined> {
  for (const main of rewritten.size > 0 ? mainFiles : []) {
    const own = readConfigFiles(main.path);
    const texts = new Map([...rewritten].filter(([path]) => own.has(path)));
    const rejection = await checkNewConfig(main, texts, deadline);
    if (rejection)
      return `${main.server} would reject ${main.path} with the new addresses (${rejection.cause}): correct the file, and run this again`;
  }
  return undefined;
}

/** Like readdressedFiles. @throws Error if the server rejects the new texts. */
export async function checkedRewrite(
  configuration: DaemonConfig,
  exchange: ServerReplacements,
  deadline: Deadline,
): Promise<ConfigFiles> {
  const rewritten = readdressedFiles(configuration, exchange);
  const problem = await rewriteProblem(configuration, rewritten, deadline);
  if (problem) throw new Error(problem);
  return rewritten;
}

/**
 * Replaces servers in the configuration of a unit. A running unit is stopped for the change. @throws Failure `unit-stop`, `unit-start`;
 * as checkedRewrite; system errors.
 */
export async function readdressDaemon(
  unit: string,
  site: SiteTable,
  exchange: ServerReplacements,
  deadline: Deadline,
): Promise<void> {
  const current = () => daemonConfigs(site).find(({ service }) => service.units[0] === unit);
  const before = current();
  if (!before || (await checkedRewrite(before, exchange, deadline)).size === 0) return;
  const running = before.service.units.filter((each) => unitProcesses(each).length > 0);
  try {
    for (const each of running) await stopUnit(each, deadline, stopMs);
    // Read again: the server has been writing leases.
    await writeConfigFiles(readdressedFiles(current() ?? before, exchange));
  } finally {
    for (const each of running.reverse()) await startUnit(each, deadline);
  }
}
