import { createHash } from 'node:crypto';
import { existsSync, statSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { readConfigFiles } from '../../../host/files/config-files';
import { tryParseJson } from '../../../host/files/json';
import { readLocalFile } from '../../../host/files/local-file';
import { decodeLossless } from '../../../host/files/lossless-text';
import { isBelow } from '../../../host/files/paths';
import { errorLine } from '../../../host/programs/error-line';
import { run } from '../../../host/programs/run';
import { selfCommand } from '../../../host/programs/self';
import { detachedPaths } from '../../../host/storage/shared-path';
import { sharedStorage } from '../../../host/storage/storage';
import type { Deadline } from '../../../ocf/deadline';
import { type Problem, tryCall } from '../../../ocf/failure';
import { attachedPaths, dataSetInUse } from '../../../xcat/attached-data';
import type { SiteTable } from '../../../xcat/client';
import { findXcatProcesses } from '../../../xcat/processes';
import { catalogue, type ServiceName } from '../catalogue';
import { checkConfiguration, type MainConfig } from '../data/checkers';
import { absoluteName, parseZones, readNamedConf, zoneIncludes } from '../dns/named-conf';
import type { ServiceInstance } from '../selection';
import { isGeneratedByXcat } from '../service';
import { startedState } from '../started-services';
import type { CachedDiagnosis } from './diagnosis-cache';

/** The texts of files by path. */
export type FileTexts = Readonly<Record<string, string>>;

/** The files that configure a service and follow the active node. Leases and zone data are not among them. */
export interface Configuration {
  readonly files: FileTexts;
  /** Changes whenever `files` does. */
  readonly digest: string;
  /** When the last of the files changed, in ms since the epoch. */
  readonly changedAt: number;
  /** The main file of each daemon that has a checker. */
  readonly mainFiles: readonly MainConfig[];
  /** The service's main file is missing or empty, as after an xCAT command that was cut off. */
  readonly isLost: boolean;
  /** The command that generates it was interrupted. */
  readonly isUnfinished: boolean;
  /** Changes whenever a zone file or `isUnfinished` does. */
  readonly zoneDigest: string;
  /** A zone file outside the shared data is missing. The other host may have it. */
  readonly lacksLocalZone: boolean;
  /** The file that makedns writes for site.domain is missing or empty, as after a `makedns -n` that was cut off. */
  readonly lacksOwnZone: boolean;
  /** The files and directories that follow the active node. */
  readonly following: readonly string[];
}

/** What the deep monitor has found out about the configuration of a service that works. */
export interface ConfigReview {
  readonly objection?: Problem | undefined;
  readonly refusal?: CachedDiagnosis['refusal'];
  /** The configuration, if the server has accepted it and it has changed since the last review. */
  readonly accepted?: Configuration | undefined;
}

const configReadLimitMs = 15_000;

/**
 * Reads a service's configuration in a child process, because the storage may hang. Returns undefined if the service has none on the
 * shared directory, or it is detached or cannot be read. @throws Failure `storage-*`.
 */
export async function readConfiguration(
  service: ServiceInstance,
  site: SiteTable,
  deadline: Deadline,
): Promise<Configuration | undefined> {
  const directory = dataSetInUse()?.directory;
  if (directory === undefined || !catalogue[service.name].generator) return undefined;
  const command = selfCommand(['read-config', JSON.stringify([{ name: service.name, units: service.units }, site])]);
  const { stdout } = await sharedStorage(directory, deadline, configReadLimitMs).run(command);
  const found = tryParseJson(stdout) as Configuration | undefined;
  return found && !isDetached(found, directory) ? found : undefined;
}

/** Whether a lost mount or link has uncovered this node's own version of a file. */
function isDetached({ files, mainFiles }: Configuration, directory: string): boolean {
  const ofServices = startedState.all().flatMap(({ attachedDirectories }) => attachedDirectories);
  // A directory that is a symbolic link is attached at its target, and its source has the link's name.
  const lost = detachedPaths([...ofServices, ...attachedPaths()]).flatMap(({ path, source }) => [
    path,
    source.slice(directory.length),
  ]);
  return [...Object.keys(files), ...mainFiles.map(({ path }) => path)].some((path) => isBelow(path, lost));
}

/** The main function of that child. Throws system errors. */
export function configReaderMain(request: string): string {
  const [service, site] = JSON.parse(request) as [ServiceInstance, SiteTable];
  return JSON.stringify(configurationOf(service, site));
}

function configurationOf(service: ServiceInstance, site: SiteTable): Configuration {
  const { data, dataAt, generator } = catalogue[service.name];
  const mainFiles = generator?.mainFiles?.(service.units, site) ?? [];
  const others = generator?.otherFiles?.(service.units) ?? [];
  const texts = new Map<string, string | undefined>([
    ...mainFiles.flatMap(({ path }) => [...readConfigFiles(path)]),
    ...others.map((path) => [path, readLocalFile(path, 'latin1')] as const),
  ]);
  const { directories = [], files: single = [] } = { ...data, ...dataAt?.(site) };
  const following = [...directories, ...single, ...attachedPaths().flatMap(({ path, source }) => [path, source])];
  const files: Record<string, string> = {};
  for (const [path, text] of texts)
    if (text !== undefined && isBelow(path, following)) files[path] = decodeLossless(Buffer.from(text, 'latin1'));
  const zones = mainFiles[0]?.server === 'named' ? (tryCall(() => zoneFiles(site)) ?? []) : [];
  const sharedZones = zones.filter((path) => isBelow(path, following));
  const mainText = texts.get(mainFiles[0]?.path ?? others[0] ?? '');
  const isUnfinished = !isGeneratorRunning(service.name) && existsSync(generator?.unfinishedMark ?? '');
  return {
    files,
    digest: digestOf(files),
    changedAt: Math.max(0, ...Object.keys(files).map((path) => statSync(path).ctimeMs)),
    mainFiles,
    isLost: !mainText,
    isUnfinished,
    zoneDigest: digestOf([isUnfinished, zones.map((path) => tryCall(() => statSync(path).ctimeMs))]),
    lacksLocalZone: zones.some((path) => !isBelow(path, following) && !existsSync(path)),
    lacksOwnZone: lacksOwnZone(sharedZones, site, mainText),
    following,
  };
}

function zoneFiles(site: SiteTable): string[] {
  const files = readNamedConf(site);
  const zones = parseZones(files).filter(({ isPrimary }) => isPrimary);
  return [...zones.flatMap(({ file }) => file ?? []), ...zoneIncludes(zones, files)];
}

/** `makedns -n` deletes every db.* file first. In a configuration of the site's own, a single missing file is another mistake. */
function lacksOwnZone(zones: readonly string[], { domain }: SiteTable, mainText: string | undefined): boolean {
  const isLost = (path: string) => !statSync(path, { throwIfNoEntry: false })?.size;
  const own = zones.find((path) => basename(path) === `db.${domain}`);
  if (own === undefined || !isLost(own)) return false;
  return isGeneratedByXcat(mainText) || zones.filter((path) => path.startsWith(`${dirname(own)}/db.`)).every(isLost);
}

function digestOf(value: object): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex');
}

/** A checker's objection to the configuration that begins with `main`, with the file and the line. */
export interface ConfigError {
  readonly text: string;
  readonly main?: MainConfig;
  readonly line?: number | undefined;
}

/** Asks the service's own checkers. `unknown`: one of them could not tell. */
export async function checkFiles(
  { mainFiles, isLost }: Configuration,
  deadline: Deadline,
): Promise<'accepted' | 'unknown' | ConfigError> {
  if (isLost) return { text: 'its configuration file is missing or empty' };
  const verdicts = await Promise.all(mainFiles.map((main) => checkConfiguration(main, deadline)));
  for (const [index, main] of mainFiles.entries()) {
    const verdict = verdicts[index];
    if (typeof verdict !== 'object') continue;
    const { file, line } = verdict;
    // The position comes first, because Pacemaker keeps only 128 characters.
    const cause = verdict.cause.replace(/^Syntax check failed with: /, '');
    const position = line ? `${file}:${line}` : file;
    return { main, line, text: cause.startsWith(file) ? cause : `${position}: ${cause}` };
  }
  return verdicts.includes('unknown') ? 'unknown' : 'accepted';
}

/** Whether xcatd is running the command that writes a service's configuration. */
export function isGeneratorRunning(name: ServiceName): boolean {
  const commands = catalogue[name].generator?.before.map(([command]) => command) ?? [];
  return commands.some((command) => findXcatProcesses((words) => words.startsWith(`xcatd SSL: ${command}`)).length > 0);
}

/** Returns why named cannot load one of its zones, if so. With a `domain`, only the zones that contain it count. */
export async function zoneError(
  { mainFiles: [main] }: Configuration,
  deadline: Deadline,
  domain?: string,
): Promise<string | undefined> {
  if (main?.server !== 'named') return undefined;
  const { code, stdout } = await run('named-checkconf', ['-z', '-j', main.path], {
    deadline,
    timeoutMs: configReadLimitMs,
  });
  // On NFS, root may be unable to read what named can.
  if (!code || /permission denied/i.test(stdout)) return undefined;
  const lines = stdout.split('\n');
  const failed = lines.findIndex((line) => {
    const zone = /zone (\S+)\/IN\S*: not loaded due to errors/.exec(line)?.[1];
    return zone && (domain === undefined || absoluteName(`.${domain}`).endsWith(absoluteName(`.${zone}`)));
  });
  if (failed < 0) return undefined;
  const previous = lines.slice(0, failed).findLastIndex((line) => /: loaded serial |not loaded due/.test(line));
  // The last message is the fatal one. If it has no line number, the one before it may.
  const messages = lines.slice(previous + 1, failed).slice(-2);
  return messages.map((line) => errorLine(line.replace(/^dns_\w+: /, ''))).join('; ');
}
