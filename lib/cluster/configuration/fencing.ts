import { readSecretLine } from '../../host/files/secret-file';
import { readTextFile } from '../../host/files/text-file';
import { Failure, messageOf } from '../../ocf/failure';
import { ReturnCode } from '../../ocf/return-codes';
import { everyNode, type Traits } from '../../pacemaker/fencing/devices';
import { sbdDisks, sbdFiles } from '../fencing/traits';
import { remedyText } from '../remedy';
import { whyUnstorable } from './quoting';

/** A fencing device that is to be registered: what makes sure that a node is off. */
export interface FenceRequest {
  /** Whom it fences: a node, or `all`. */
  readonly node: string;
  /** The fence agent, such as fence_ipmilan. */
  readonly agent: string;
  readonly params: Readonly<Record<string, string>>;
  /** The names of the parameters that must not appear in any program's arguments. */
  readonly secrets?: readonly string[] | undefined;
  /** Unset: the agent has not been asked. */
  readonly traits?: Traits | undefined;
}

/** How one is written. */
export const fenceForm = 'NODE=AGENT:key=value,key=value';

/** The keys of passwords, which must be given in a file. */
const passwordKey = /^(passwd|password|pass|snmp_auth_passwd|snmp_priv_passwd|token|secret_?key)$/i;

/** All keys under which fence agents take a secret. Scripts may write the others directly. */
const secretKey = /pass(wd|word)?$|token$|secret|api_?key$|^community$/i;

/** What is wrong with a text as a fencing device. */
export function fenceProblem(text: string): string | undefined {
  const parsed = parseFence(text);
  return typeof parsed === 'string' ? parsed : undefined;
}

/**
 * Reads the text of a fencing device; `key=@/file` is the first line of that file.
 * @throws Failure `bad-option` (2): a text of another form, a file that cannot be read or that others can read, a value that the CIB cannot hold.
 */
export function readFence(text: string): FenceRequest {
  const parsed = parseFence(text);
  if (typeof parsed === 'string') throw badFence(`--fence ${text.split(':')[0]}: ${parsed}`);
  const params = Object.entries(parsed.params).map(([key, given]) => {
    const value = given.startsWith('@/') ? secretFrom(given.slice(1)) : given;
    const problem = whyUnstorable(value);
    if (problem) throw badFence(`--fence ${parsed.node}: ${key} ${problem}: choose another value`);
    return [key, value];
  });
  const secrets = Object.keys(parsed.params).filter(
    (key) => secretKey.test(key) || parsed.params[key]?.startsWith('@/'),
  );
  return { ...parsed, params: Object.fromEntries(params), ...(secrets.length > 0 && { secrets }) };
}

/** Warnings of secrets that the text of a fencing device has itself. */
export function exposedSecretWarnings(text: string): string[] {
  const parsed = parseFence(text);
  if (typeof parsed === 'string') return [];
  return Object.entries(parsed.params)
    .filter(([key, value]) => secretKey.test(key) && !value.startsWith('@/'))
    .map(
      ([key]) =>
        `--fence ${parsed.node}: other users may see ${key}: put it in a file that only root can read, and write ${key}=@/path/of/the/file`,
    );
}

/** Values that reach the CIB intact, but not the device: the stock fence agents strip them. */
export function strippedValueWarnings({ node, params }: FenceRequest): string[] {
  return Object.entries(params).flatMap(([key, value]) => {
    const quoted = /^".*"$/s.test(value.trimEnd()) ? ['is enclosed in double quotes'] : [];
    const found = [...quoted, ...(value === value.trimEnd() ? [] : ['ends in a space'])].join(' and ');
    return found ? [`--fence ${node}: ${key} ${found}, which the stock fence agents strip before they use it`] : [];
  });
}

/**
 * The device with its values as they were given, or what is wrong with the text. A password is never written there itself: what
 * stands on a command line can be seen by everybody.
 */
function parseFence(text: string): FenceRequest | string {
  const [, node, agent, rest] = /^([\w.-]+)=([\w.-]+)(?::(.*))?$/s.exec(text) ?? [];
  if (node === undefined || agent === undefined) {
    return `must be ${fenceForm} (or ${everyNode}=… for one that fences every node), for example mn1=fence_ipmilan:lanplus=1,ip=10.0.0.11,username=root,password=@/root/ipmi.password`;
  }
  const params: Record<string, string> = {};
  for (const pair of rest === undefined ? [] : pairsOf(rest)) {
    const [, key, written] = /^([A-Za-z_][\w-]*)\s*=([^\n]+)$/.exec(pair) ?? [];
    const value = written && (/^(["'])(.*)\1$/.exec(written)?.[2] ?? written.replaceAll('\\,', ','));
    if (key === undefined || !value) {
      return `has "${secretKey.test(pair.split('=')[0] ?? '') ? '***' : pair}" where key=value is expected (a comma within a value is written \\,)`;
    }
    if (Object.hasOwn(params, key)) return `has ${key} twice`;
    if (passwordKey.test(key) && !value.startsWith('@/')) {
      return `has a secret in ${key}, where other users can see it: put it in a file that only root can read, and write ${key}=@/path/of/the/file`;
    }
    params[key] = value;
  }
  return { node, agent, params };
}

/** Splits at commas, except at one that is escaped or stands in a quoted value. Blanks after a comma are dropped. */
function pairsOf(text: string): string[] {
  const pair = /(?:^|,)\s*([^=,]*=(?:"[^"]*"|'[^']*')(?=,|$)|(?:\\,|[^,])*)/g;
  return [...text.matchAll(pair)].map(([, found = '']) => found);
}

/** What is wrong with devices taken together: a node that has two. */
export function secondDeviceProblem(texts: readonly string[]): string | undefined {
  const nodes = texts.map((text) => text.split('=')[0] ?? '');
  const twice = nodes.find((node, index) => nodes.indexOf(node) !== index);
  return twice === undefined
    ? undefined
    : `names two devices for ${twice}: configure a second fencing level with crm or pcs`;
}

function secretFrom(file: string): string {
  try {
    return readSecretLine(file);
  } catch (error) {
    throw badFence(`--fence: ${messageOf(error)}`);
  }
}

function badFence(text: string): Failure {
  return new Failure('bad-option', text, ReturnCode.arguments);
}

/**
 * The fencing device of SBD (storage-based death): the disks of this node's own configuration of it, which fence every node.
 * @throws Failure `fence-unknown` where SBD is not configured here, or works without disks.
 */
export function sbdFence(read: (file: string) => string | undefined = readTextFile): FenceRequest {
  const file = sbdFiles.find((candidate) => read(candidate) !== undefined);
  const way = `configure SBD with a disk on both nodes first (${remedyText({ enableSbd: true })})`;
  if (file === undefined) throw new Failure('fence-unknown', `--sbd: there is no ${sbdFiles.join(' and no ')}: ${way}`);
  const devices = sbdDisks(read);
  if (devices.length > 0) return { node: everyNode, agent: 'fence_sbd', params: { devices: devices.join(',') } };
  const diskless = 'diskless SBD is off (it needs stonith-watchdog-timeout, and on two nodes a quorum device)';
  throw new Failure('fence-unknown', `--sbd: ${file} names no disk (SBD_DEVICE), and ${diskless}: ${way}`);
}

/**
 * The devices that the options name, with their secrets as the files have them now. Diskless SBD needs no device: where the cluster has
 * it, the rule for all fencing decides whether it is enough. @throws Failure `bad-option`, `fence-unknown`.
 */
export function fencesOf(
  { fences = [], sbd }: { fences?: readonly string[]; sbd?: boolean },
  hasWatchdog = false,
): FenceRequest[] {
  const needsDevice = sbd && !(hasWatchdog && sbdDisks().length === 0);
  return [...fences.map(readFence), ...(needsDevice ? [sbdFence()] : [])];
}
