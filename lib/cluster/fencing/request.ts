import { type Finding, findingText, type Message, problem, reworded, toFailure } from '../../findings/finding';
import { readSecretLine } from '../../host/files/secret-file';
import { readTextFile } from '../../host/files/text-file';
import { shellWord } from '../../host/programs/shell-word';
import { errorText, Failure } from '../../ocf/failure';
import { printable } from '../../ocf/parameters';
import { anyTarget, type DeviceProperties } from '../../pacemaker/fencing/devices';
import { whyCibCannotStore } from '../configuration/quoting';
import { assignmentsAfterBlank, type SwallowedParameter, swallowedParameters } from './separators';
import { sbdDisks, sbdFiles } from './traits';

// Reads --fence and --sbd into the devices that they ask for.

/** A fencing device to register. */
export interface FenceDeviceSpec {
  /** The target: a node, or `all`. */
  readonly node: string;
  /** The fence agent, such as fence_ipmilan. */
  readonly agent: string;
  readonly params: Readonly<Record<string, string>>;
  /** The names of the parameters that must not appear in any program's arguments. */
  readonly secrets?: readonly string[] | undefined;
  /** Unset until the agent's meta-data has been read. */
  readonly traits?: DeviceProperties | undefined;
}

/** The values of --fence and --sbd. `fencing` is false with --no-fencing. */
export interface FenceOptions {
  readonly fences?: readonly string[];
  readonly sbd?: boolean;
  readonly fencing?: boolean;
}

/** The syntax of --fence. */
export const fenceOptionSyntax = 'NODE=AGENT:key=value,key=value';

/** The parameters in which fence agents take a secret. Their values must be given in a file. */
const secretKey = /pass(wd|word|phrase)?$|token$|secret|api[_-]?key$|^community$|^hexadecimal[_-]kg$/i;
/** A proxy or an API may be given as a URL with a password in it. */
const urlWithPassword = /:\/\/[^\s:/@]*:[^\s/]+@/;

function isSecret(key: string, value: string): boolean {
  return secretKey.test(key) || urlWithPassword.test(value);
}

/**
 * Returns the problems with the fencing options, individually and in combination. Values that an earlier run has stored may have a secret
 * that its release accepted: they are on no command line now.
 */
export function fenceProblems({ fences = [], sbd, fencing }: FenceOptions, areStored = false): Message[] {
  const problems = fences.flatMap((text): Message[] => {
    const parsed = parseFence(text);
    if (isDevice(parsed) && areStored) return [];
    const found = isDevice(parsed) ? literalSecretProblem(parsed) : parsed;
    return found ? [reworded(found, (complaint) => `--fence "${deviceLabel(text)}" ${complaint}`)] : [];
  });
  const nodes = fences.map((text) => deviceLabel(text).split('=')[0] ?? '');
  const twice = nodes.find((node, index) => nodes.indexOf(node) !== index);
  if (twice !== undefined)
    problems.push(`--fence names two devices for ${twice}: configure a second fencing level with crm or pcs`);
  const given = [...(fences.length > 0 ? ['--fence'] : []), ...(sbd ? ['--sbd'] : [])];
  if (given.length > 0 && fencing === false)
    problems.push(`${given[0]} and --no-fencing contradict each other: give one of them`);
  return problems;
}

/** Every user can see a command line. */
function literalSecretProblem({ params }: FenceDeviceSpec): string | undefined {
  const [key] = Object.entries(params).find(([name, value]) => isSecret(name, value) && !value.startsWith('@/')) ?? [];
  return (
    key &&
    `has a secret in ${key}, where other users can see it: put it in a file that only root can read, and write ${key}=@/path/of/the/file`
  );
}

/** The NODE=AGENT with which a --fence value begins, for messages. There may be a password in the rest. */
function deviceLabel(text: string): string {
  return printable(/^\s*[\w.-]*(\s*=\s*[\w.-]*)?/.exec(text)?.[0] ?? '');
}

/**
 * Parses a --fence value. `key=@/file` takes the value from the first line of that file.
 * @throws Failure `bad-option` (2) for a syntax error, a file that is unreadable or that others can read, or a value that the CIB cannot
 * hold.
 */
export function parseFenceArg(text: string): FenceDeviceSpec {
  const parsed = parseFence(text);
  if (!isDevice(parsed)) throw new Failure('bad-option', `--fence ${deviceLabel(text)}: ${findingText(parsed)}`);
  const params = Object.entries(parsed.params).map(([key, given]) => {
    const value = given.startsWith('@/') ? secretFrom(given.slice(1)) : given;
    const problem = whyCibCannotStore(value);
    if (problem) throw new Failure('bad-option', `--fence ${parsed.node}: ${key} ${problem}: choose another value`);
    return [key, value];
  });
  const secrets = Object.entries(parsed.params).flatMap(([key, given]) =>
    given.startsWith('@/') || isSecret(key, given) ? key : [],
  );
  return { ...parsed, params: Object.fromEntries(params), ...(secrets.length > 0 && { secrets }) };
}

/** Returns a warning for each value of an accepted --fence that may have swallowed a parameter. It repeats no value. */
export function missingCommaWarnings(text: string): string[] {
  const parsed = parseFence(text);
  if (!isDevice(parsed)) return [];
  return pairsOf(text.slice(`${parsed.node}=${parsed.agent}:`.length)).flatMap((pair) => {
    const { key = '', written } = splitPair(pair);
    const assignments = assignmentsAfterBlank(key, written);
    if (assignments.length === 0) return [];
    // What follows a secret may be a part of it.
    const further = assignments.map(({ name, before }) => `${mayHaveSecret(`${key} ${before}`) ? 'key' : name}=…`);
    const evidence = `the agent gets ${further.join(' ')} as a part of the value of ${key}`;
    const advice = `if a comma is missing, write ${[`${key}=…`, ...further].join(',')}; if it is one value, write ${key}="…"`;
    return [`--fence ${parsed.node}: ${evidence}: ${advice}`];
  });
}

/** Returns a warning for each value that reaches the CIB intact, but from which the stock fence agents strip quotes or spaces. */
export function strippedValueWarnings({ node, params }: FenceDeviceSpec): string[] {
  return Object.entries(params).flatMap(([key, value]) => {
    const quoted = /^".*"$/s.test(value.trimEnd()) ? ['is enclosed in double quotes'] : [];
    const found = [...quoted, ...(value === value.trimEnd() ? [] : ['ends in a space'])].join(' and ');
    return found ? [`--fence ${node}: ${key} ${found}, which the stock fence agents strip before they use it`] : [];
  });
}

/** Returns the device with its values as given, or an error message. */
function parseFence(text: string): FenceDeviceSpec | Message {
  const [, node, agent, rest] = /^([\w.-]+)=([\w.-]+)(?::(.*))?$/s.exec(text) ?? [];
  if (node === undefined || agent === undefined) {
    return `must be ${fenceOptionSyntax} (or ${anyTarget}=… for one that fences every node), for example mn1=fence_ipmilan:lanplus=1,ip=10.0.0.11,username=root,password=@/root/ipmi.password`;
  }
  const params: Record<string, string> = {};
  const pairs = rest === undefined ? [] : pairsOf(rest);
  const missingCommas = missingCommaProblem(`${node}=${agent}`, pairs);
  if (missingCommas) return missingCommas;
  for (const pair of pairs) {
    const parameter = parseParameter(pair);
    if (typeof parameter === 'string') return parameter;
    const { key, value } = parameter;
    if (Object.hasOwn(params, key)) return `has ${key} twice`;
    params[key] = value;
  }
  return { node, agent, params };
}

function isDevice(parsed: FenceDeviceSpec | Message): parsed is FenceDeviceSpec {
  return typeof parsed === 'object' && 'agent' in parsed;
}

/** Divides `key=value` at the equals sign. The value keeps its quotes, escapes and leading blanks. */
function splitPair(pair: string): { readonly key: string | undefined; readonly written: string } {
  const [, key, written = ''] = /^([A-Za-z_][\w-]*)\s*=(.+)$/s.exec(pair) ?? [];
  return { key, written };
}

/** Reads `key=value`, and removes the quotes or escapes of the value. Returns an error message if either part is missing. */
function parseParameter(pair: string): { readonly key: string; readonly value: string } | string {
  const { key, written: withBlanks } = splitPair(pair);
  const written = withBlanks.trimStart();
  const inQuotes = /^(["'])(.*)\1$/.exec(written)?.[2];
  const value = inQuotes ?? written.replaceAll('\\,', ',');
  if (key !== undefined && value !== '') return { key, value };
  const shown = mayHaveSecret(pair) ? '***' : pair;
  return `has "${shown}" where key=value is expected (a comma within a value is written \\,)`;
}

function mayHaveSecret(text: string): boolean {
  return text.split(/[^\w-]+/).some((word) => isSecret(word, text));
}

/** Refuses values that have further parameters in them. The remedy has the whole option for both readings, quoted for the shell. */
function missingCommaProblem(device: string, pairs: readonly string[]): Finding | undefined {
  const keys = pairs.flatMap((pair) => splitPair(pair).key ?? []);
  const readings = pairs.map((pair) => {
    const { key = '', written } = splitPair(pair);
    const swallowed = swallowedParameters(key, written, keys);
    if (swallowed.length === 0) return { apart: [shownPair(pair)], whole: shownPair(pair) };
    const apart = separatedPairs(key, written, swallowed);
    // What follows a secret may be a part of it.
    const secretAt = apart.findIndex((one) => shownPair(one) !== one);
    const shown = apart.map((one, at) => shownPair(secretAt >= 0 && at > secretAt ? one.replace(/=.*/s, '=…') : one));
    const isHidden = isSecret(key, written) || secretAt >= 0 || swallowed.some(({ form }) => form === 'word');
    return { key, apart: shown, whole: `${key}=${quotedValue(isHidden ? '…' : written.trim())}` };
  });
  const key = readings.find((reading) => reading.key !== undefined)?.key;
  if (key === undefined) return undefined;
  const option = (parameters: readonly string[]) => ({
    command: `--fence ${shellWord(`${device}:${parameters.join(',')}`.replace(/\s/g, ' '))}`,
  });
  return problem(`has several parameters in the value of ${key}`, [
    'separate them with commas',
    option(readings.flatMap(({ apart }) => apart)),
    'or, if it is one value, quote it',
    option(readings.map(({ whole }) => whole)),
  ]);
}

/** The parameters that were probably meant. A word that is no known name is not repeated, because it may be a password. */
function separatedPairs(key: string, written: string, swallowed: readonly SwallowedParameter[]): string[] {
  const textBefore = (index: number, start: number) =>
    written.slice(start, swallowed[index]?.start).replace(/^[\s;]+|[\s;\\]+$/g, '');
  const further = swallowed.map(({ start, form }, index) => {
    const text = textBefore(index + 1, start);
    return { assignment: text, switch: `${text.split(/\s/)[0]}=1`, word: 'key=…' }[form];
  });
  return [`${key}=${textBefore(0, 0) || '…'}`, ...further];
}

/** A parameter as a message may show it: a secret is replaced with the form that takes it from a file. */
function shownPair(pair: string): string {
  const { key, written } = splitPair(pair);
  if (key === undefined) return 'key=…';
  if (isSecret(key, written)) return /^\s*@\/\S*$/.test(written) ? pair : `${key}=@/path/of/the/file`;
  const words = written.trim().split(/[\s;]+/);
  // A value may name a password, as `gettab key=ipmi passwd.password` does, or have one.
  const isBeforeSecret = (word: string) => mayHaveSecret(word.split('=')[0] ?? '') || /\b(echo|printf)$/.test(word);
  const hasSecret = words.some(
    (word, index) => isBeforeSecret(word) && (word.includes('=') || index < words.length - 1),
  );
  return hasSecret ? `${key}=…` : pair;
}

/** Quotes a value with the kind of quotes that it does not contain. */
function quotedValue(written: string): string {
  const value = written.replaceAll('\\,', ',');
  return value.includes('"') ? `'${value}'` : `"${value}"`;
}

/** Splits at commas that are neither escaped nor inside a quoted value. Blanks around a comma are dropped. */
function pairsOf(text: string): string[] {
  const pair = /(?:^|,)\s*([^=,]*=\s*(?:"[^"]*"|'[^']*')\s*(?=,|$)|(?:\\,|[^,])*)/g;
  return [...text.matchAll(pair)].map(([, found = '']) => found.trimEnd());
}

function secretFrom(file: string): string {
  try {
    return readSecretLine(file);
  } catch (error) {
    throw new Failure('bad-option', `--fence: ${errorText(error)}`);
  }
}

/**
 * Returns the SBD (storage-based death) fencing device for all nodes, with the disks from this node's SBD configuration.
 * @throws Failure `fence-unknown` if SBD is not configured here, or is diskless.
 */
export function sbdDeviceSpec(read: (file: string) => string | undefined = readTextFile): FenceDeviceSpec {
  const file = sbdFiles.find((candidate) => read(candidate) !== undefined);
  const way = 'configure SBD with a disk on both nodes first: see "Preparing an SBD disk" in docs/guide/fencing.md';
  if (file === undefined)
    throw toFailure('fence-unknown', problem(`--sbd: there is no ${sbdFiles.join(' and no ')}`, way));
  const devices = sbdDisks(read);
  if (devices.length > 0) return { node: anyTarget, agent: 'fence_sbd', params: { devices: devices.join(',') } };
  const diskless = 'diskless SBD is off (it needs stonith-watchdog-timeout, and on two nodes a quorum device)';
  throw toFailure('fence-unknown', problem(`--sbd: ${file} names no disk (SBD_DEVICE), and ${diskless}`, way));
}

/**
 * Returns the devices that the options name, with their secrets read from the files. Diskless SBD needs no device; the general fencing
 * check decides whether it is sufficient. @throws Failure `bad-option`, `fence-unknown`.
 */
export function requestedDevices({ fences = [], sbd }: FenceOptions, hasWatchdog = false): FenceDeviceSpec[] {
  const needsDevice = sbd && !(hasWatchdog && sbdDisks().length === 0);
  return [...fences.map(parseFenceArg), ...(needsDevice ? [sbdDeviceSpec()] : [])];
}
