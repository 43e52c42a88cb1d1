import { basename, join, resolve } from 'node:path';
import { isBelow } from '../../host/files/paths';
import { textLines } from '../../host/files/text-file';
import { hostOfName } from '../../host/names/host-of-name';
import { hostsFile, parseHosts } from '../../host/names/hosts-file';
import { corosyncConf, corosyncNodes, ringAddresses } from '../../pacemaker/corosync';
import type { TrackedFiles } from './tracked-files';

// Finds the shell code that copies from a host of the pair into a shared path. The active node would get a passive node's outdated files.

/** A copy from `host` into the shared `path`. */
export interface Pull {
  readonly host: string;
  readonly path: string;
}

/** A copy that a command may make. */
interface Transfer {
  /** The source, and then the destination unless that is this host. */
  readonly hosts: readonly [string, ...string[]];
  readonly targets: readonly string[];
}

/** USER@HOST:PATH, HOST::MODULE or SCHEME://HOST/PATH. The host may be a variable or the output of a command. */
const remotePlace = /^(?:\w+:\/\/)?(?:[^@/]+@)?(?:\[([\da-f:]+)\]|([\w.-]+|[$`][^:]*(?=:)))(?::+|(?<=\/\/.*)\/)(.*)$/i;
/** Redirections, and the options whose paths are not copied. */
const notOperands = /\d?>+&?\s*\S+|--(exclude|include|log-file|files-from)[\w-]*[= ]\S+/g;
const variable = /\$\{?(\w+)\}?/;

/** Never throws. */
export function findPull(code: string, shared: readonly string[], inputs: TrackedFiles): Pull | undefined {
  const text = code.replaceAll('\\\n', ' ').replace(/["']/g, '');
  let directory = '/root';
  for (const command of text.split(/[;\n()`]|&&|\|\|/)) {
    // The program may be in a variable, such as $RSYNC.
    if (!/\b(cd\s|rsync|scp|unison|ssh)/i.test(command)) continue;
    const written = command.replace(notOperands, '').trim().split(/\s+/);
    const words = written.flatMap((word) => valuesOf(word, text)).map((word) => word.replace(/^~(?=\/|$)/, '/root'));
    if (words.includes('cd')) directory = resolve(directory, words.at(-1) ?? '');
    for (const { hosts, targets } of transfersIn(words)) {
      const path = shared.find((one) => targets.some((target) => isBelow(resolve(directory, target), [one])));
      if (path === undefined) continue;
      const isOfPair = pairHostTest(inputs);
      const found = hosts.map((host) => possibleHosts(host, text).find(isOfPair));
      if (found[0] !== undefined && !found.includes(undefined)) return { host: found[0], path };
    }
  }
  return undefined;
}

/**
 * A host that the job works out, as from an argument, `read` or a command's output, may be any that it names. A plain variable that it
 * never sets comes from elsewhere, and is no evidence.
 */
function possibleHosts(host: string, code: string): string[] {
  const [, bare, name = bare] = /^\$(?:([a-z_]\w*)|\{([a-z_]\w*)\})$/i.exec(host) ?? [];
  const isWorkedOut = name ? new RegExp(`\\bread\\s[^;\\n]*\\b${name}\\b`).test(code) : /^[$`]/.test(host);
  return isWorkedOut ? (code.match(/\w[\w.-]*/g) ?? []) : [host];
}

/** What a word may stand for, given the assignments and loops in the code. `depth` ends a variable that refers to itself. */
function valuesOf(word: string, code: string, depth = 3): string[] {
  const [reference, name] = variable.exec(word) ?? [];
  if (reference === undefined || depth === 0) return [word];
  const settings = [...code.matchAll(new RegExp(`\\b${name}=([^\\s;]+)|\\bfor ${name} in ([^;\\n]+)`, 'g'))];
  const values = name === 'HOME' ? ['/root'] : settings.flatMap(([, one, list = '']) => one ?? list.split(/\s+/));
  if (values.length === 0) return [word];
  return values.flatMap((value) =>
    valuesOf(
      word.replace(reference, () => value),
      code,
      depth - 1,
    ),
  );
}

function transfersIn(words: readonly string[]): Transfer[] {
  const operands = words.filter((word) => !word.startsWith('-'));
  const indexOf = (...names: string[]) => operands.findIndex((word) => names.includes(basename(word)));
  const ssh = indexOf('ssh');
  const copy = indexOf('rsync', 'scp', 'unison');
  const pipe = indexOf('|');
  const beforePipe = pipe < 0 ? operands : operands.slice(0, pipe);
  if (ssh >= 0 && ssh < copy) return remoteCopy(operands.slice(ssh, copy), beforePipe.slice(copy));
  if (copy >= 0) return localCopy(beforePipe.slice(copy));
  if (ssh >= 0 && ssh < pipe) return archiveCopy(beforePipe.slice(ssh), operands.slice(pipe));
  return [];
}

/** As in "rsync mn2:/install /". */
function localCopy([program = '', ...operands]: readonly string[]): Transfer[] {
  return operands.flatMap((word, at) => {
    const source = parseRemote(word);
    if (!source) return [];
    // unison copies in both directions.
    const local = operands.slice(basename(program) === 'unison' ? 0 : at).filter(isLocalPath);
    return { hosts: [source.host], targets: local.flatMap((target) => landingPlaces(source.path, target)) };
  });
}

/** As in "ssh mn2 rsync /install mn1:/". */
function remoteCopy(login: readonly string[], [, ...operands]: readonly string[]): Transfer[] {
  const target = parseRemote(operands.at(-1) ?? '');
  if (!target) return [];
  const targets = operands.filter(isLocalPath).flatMap((source) => landingPlaces(source, target.path));
  return login.map((word) => ({ hosts: [withoutUser(word), target.host], targets }));
}

/** As in "ssh mn2 tar -c /install | tar -x -C /". */
function archiveCopy(remote: readonly string[], local: readonly string[]): Transfer[] {
  if (!local.some((word) => basename(word) === 'tar')) return [];
  const directory = local.findLast((word) => isLocalPath(word) && basename(word) !== 'tar') ?? '.';
  const targets = remote.map((source) => join(directory, source));
  return remote.map((word) => ({ hosts: [withoutUser(word)], targets }));
}

function parseRemote(word: string): { readonly host: string; readonly path: string } | undefined {
  const [, ipv6, host = ipv6, path = ''] = remotePlace.exec(word) ?? [];
  return host === undefined ? undefined : { host, path };
}

function withoutUser(word: string): string {
  return word.replace(/.*@/, '');
}

function isLocalPath(word: string): boolean {
  return /^[/.]/.test(word);
}

/** "mn2:/install /" writes to /install, and so does "--relative mn2:/install/post /". */
function landingPlaces(source: string, target: string): string[] {
  return [target, join(target, basename(source)), join(target, source)];
}

/** Goes by corosync.conf, and by the names and addresses that /etc/hosts has for its nodes. */
function pairHostTest(inputs: TrackedFiles): (host: string) => boolean {
  const corosync = inputs.text(corosyncConf) ?? '';
  const ofCluster = [...corosyncNodes(corosync).flatMap(({ name }) => name ?? []), ...ringAddresses(corosync)];
  const lines = parseHosts(textLines(inputs.text(hostsFile) ?? '')).map(({ address, names }) => [address, ...names]);
  const names = new Set(ofCluster.map(hostOfName));
  const aliases = lines.filter((line) => line.some((word) => names.has(hostOfName(word)))).flat();
  const spellings = new Set([...names, ...aliases.map(hostOfName)]);
  return (host) => spellings.has(hostOfName(host));
}
