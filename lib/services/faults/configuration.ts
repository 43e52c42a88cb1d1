import { createHash } from 'node:crypto';
import { existsSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import { jsonValue } from '../../host/files/json';
import { readLocalFile } from '../../host/files/local-file';
import { decodeLossless } from '../../host/files/lossless-text';
import { isBelow } from '../../host/files/paths';
import { errorLine } from '../../host/programs/error-line';
import { run } from '../../host/programs/run';
import { selfCommand } from '../../host/programs/self';
import { notAttached } from '../../host/storage/attachment';
import { sharedStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { attempt } from '../../ocf/failure';
import { attachedSet, currentAttachments } from '../../xcat/attached';
import type { SiteTable } from '../../xcat/client';
import { catalogue } from '../catalogue';
import { conserverFile } from '../consoles';
import {
  checkConfiguration,
  configurationFiles,
  type Server,
  type ServerFile,
  type Verdict,
  verdictOf,
} from '../data/checkers';
import { iscConfigurations } from '../dhcp/isc-conf';
import { kea } from '../dhcp/kea';
import { namedConfigurations } from '../dns/main-files';
import { readNamedConf, zoneIncludes, zonesIn } from '../dns/named-conf';
import { running } from '../running';
import type { ServiceInstance } from '../selection';

/** The files that configure a service and follow the active node. Leases and zone data are not among them. */
export interface Configuration {
  /** The texts by path. */
  readonly files: Readonly<Record<string, string>>;
  readonly digest: string;
  /** When the last of the files changed, in ms since the epoch. */
  readonly changedAt: number;
  /** The main file of each DNS or DHCP daemon. */
  readonly mainFiles: readonly ServerFile[];
  /** The service's main file is missing or empty, as after an xCAT command that was cut off. */
  readonly isLost: boolean;
  /** Changes whenever a zone file does. */
  readonly zoneDigest: string;
  /** A zone file outside the shared data is missing. The other host may have it. */
  readonly lacksLocalZone: boolean;
}

const limitMs = 15_000;

/**
 * Reads a service's configuration in a child process, because the storage may hang. Returns undefined if the service has none on the
 * shared directory, or it is detached or cannot be read. @throws Failure `storage-*`.
 */
export async function readConfiguration(
  service: ServiceInstance,
  site: SiteTable,
  deadline: Deadline,
): Promise<Configuration | undefined> {
  const directory = attachedSet()?.directory;
  if (directory === undefined || !catalogue[service.name].generator) return undefined;
  const command = selfCommand(['read-config', JSON.stringify([{ name: service.name, units: service.units }, site])]);
  const { stdout } = await sharedStorage(directory, deadline, limitMs).run(command);
  const found = jsonValue(stdout) as Configuration | undefined;
  return found && !isDetached(found, directory) ? found : undefined;
}

/** Whether a lost mount or link has uncovered this node's own version of a file. */
function isDetached({ files, mainFiles }: Configuration, directory: string): boolean {
  const ofServices = running.resources().flatMap((resource) => running.recall(resource)?.attachedDirectories ?? []);
  // A directory that is a symbolic link is attached at its target, and its source has the link's name.
  const lost = notAttached([...ofServices, ...currentAttachments()]).flatMap(({ path, source }) => [
    path,
    source.slice(directory.length),
  ]);
  return [...Object.keys(files), ...mainFiles.map(({ path }) => path)].some((path) => isBelow(path, lost));
}

/** The main function of that child. Throws system errors. */
export function serveConfiguration(request: string): string {
  const [service, site] = JSON.parse(request) as [ServiceInstance, SiteTable];
  const mainFiles = mainFilesOf(service, site);
  const others = otherFilesOf(service);
  const texts = new Map<string, string | undefined>([
    ...mainFiles.flatMap((main) => [...configurationFiles(main)]),
    ...others.map((path) => [path, readLocalFile(path, 'latin1')] as const),
  ]);
  const { data, dataAt } = catalogue[service.name];
  const { directories = [], files: single = [] } = { ...data, ...dataAt?.(site) };
  const following = [...directories, ...single, ...currentAttachments().flatMap(({ path, source }) => [path, source])];
  const files: Record<string, string> = {};
  for (const [path, text] of texts)
    if (text !== undefined && isBelow(path, following)) files[path] = decodeLossless(Buffer.from(text, 'latin1'));
  const zones = service.name === 'named' ? (attempt(() => zoneFiles(site)) ?? []) : [];
  return JSON.stringify({
    files,
    digest: digestOf(files),
    changedAt: Math.max(0, ...Object.keys(files).map((path) => statSync(path).ctimeMs)),
    mainFiles,
    isLost: !texts.get(mainFiles[0]?.path ?? others[0] ?? ''),
    zoneDigest: digestOf(zones.map((path) => attempt(() => statSync(path).ctimeMs))),
    lacksLocalZone: zones.some((path) => !isBelow(path, following) && !existsSync(path)),
  } satisfies Configuration);
}

function mainFilesOf(service: ServiceInstance, site: SiteTable): ServerFile[] {
  const firstOf = (paths: readonly string[]) => paths.find((path) => existsSync(path)) ?? paths[0] ?? '';
  if (service.name === 'named') return [{ server: 'named', path: firstOf(namedConfigurations(site)) }];
  if (isIscDhcpd(service)) return [{ server: 'dhcpd', path: firstOf(iscConfigurations) }];
  if (service.name !== 'dhcpd') return [];
  const inUse = [...service.units.slice(0, 1), ...kea.companionUnits()];
  return kea.files
    .map((path) => ({ server: basename(path, '.conf') as Server, path }))
    .filter(({ server }) => inUse.some((unit) => unit.includes(server)));
}

/** ISC dhcpd's list of interfaces, and the files of the console servers. */
function otherFilesOf(service: ServiceInstance): readonly string[] {
  const { family, data, generator } = catalogue[service.name];
  if (isIscDhcpd(service)) return data?.files ?? [];
  return family === 'consoles' ? (generator?.writes ?? []) : [];
}

export function isIscDhcpd({ name, units: [unit = ''] }: ServiceInstance): boolean {
  return name === 'dhcpd' && !unit.includes('kea');
}

function zoneFiles(site: SiteTable): string[] {
  const files = readNamedConf(site);
  const zones = zonesIn(files).filter(({ isPrimary }) => isPrimary);
  return [...zones.flatMap(({ file }) => file ?? []), ...zoneIncludes(zones, files)];
}

function digestOf(value: object): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex');
}

/** Returns why the service's own checker rejects a configuration, with the file and the line. Undefined if it does not, or cannot tell. */
export async function configurationError(
  { name }: ServiceInstance,
  { mainFiles, isLost }: Configuration,
  deadline: Deadline,
): Promise<string | undefined> {
  if (isLost) return 'its configuration file is missing or empty';
  const verdicts = await Promise.all(
    name === 'conserver' ? [checkConserver(deadline)] : mainFiles.map((main) => checkConfiguration(main, deadline)),
  );
  const rejection = verdicts.find((verdict) => typeof verdict === 'object');
  if (!rejection) return undefined;
  const { file, line, cause } = rejection;
  // The position comes first, because Pacemaker keeps only 128 characters.
  const text = cause.replace(/^Syntax check failed with: /, '');
  return text.startsWith(file) ? text : `${file}${line === undefined ? '' : `:${line}`}: ${text}`;
}

async function checkConserver(deadline: Deadline): Promise<Verdict> {
  const result = await run('conserver', ['-S', '-C', conserverFile], { deadline, timeoutMs: limitMs });
  // Its lines begin with the time and the PID, and end with the position.
  const stderr = result.stderr.replace(/^.*?ERROR: (.*) \[(\/.*:\d+)\]$/gm, '$2: $1');
  return verdictOf({ ...result, stderr }, conserverFile);
}

/** Returns why named cannot load one of its zones, if so. */
export async function zoneError({ mainFiles: [main] }: Configuration, deadline: Deadline): Promise<string | undefined> {
  if (main?.server !== 'named') return undefined;
  const { code, stdout } = await run('named-checkconf', ['-z', '-j', main.path], { deadline, timeoutMs: limitMs });
  // On NFS, root may be unable to read what named can.
  if (!code || /permission denied/i.test(stdout)) return undefined;
  const lines = stdout.split('\n');
  const failed = lines.findIndex((line) => line.includes('not loaded due to errors'));
  if (failed < 0) return undefined;
  const previous = lines.slice(0, failed).findLastIndex((line) => line.includes(': loaded serial '));
  // The last message is the fatal one. If it has no line number, the one before it may.
  const messages = lines.slice(previous + 1, failed).slice(-2);
  return messages.map((line) => errorLine(line.replace(/^dns_\w+: /, ''))).join('; ');
}
