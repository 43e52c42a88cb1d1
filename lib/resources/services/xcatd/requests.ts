import { uptimeSeconds } from '../../../host/clock';
import { anyList, ifValid, number, tryParseJson } from '../../../host/files/json';
import { commandLine, processStartTime, topLevelPids } from '../../../host/programs/processes';
import type { Deadline } from '../../../ocf/deadline';
import { succeeds } from '../../../ocf/failure';
import { printable } from '../../../ocf/parameters';
import { attributeOf, nodeAttributes, setAttribute } from '../../../pacemaker/node-attributes';
import { findXcatProcesses } from '../../../xcat/processes';
import { harmlessCommand } from './harmless-commands';

/** The requests that xcatd is processing, and that a move must not cut off. */
export interface XcatdRequests {
  readonly count: number;
  /** The oldest ones, firmware updates first. A title reads `updatenode to cn1 for root@localhost`; `began` is in seconds since 1970. */
  readonly oldest: readonly RunningRequest[];
}

export interface RunningRequest {
  readonly pid: number;
  readonly title: string;
  readonly began: number;
  /** It is no request, but a command that is writing to the shared data. */
  readonly isWriter?: boolean;
}

export const noRequests: XcatdRequests = { count: 0, oldest: [] };

const namedAtMost = 5;
const titleLength = 100;
const prefix = 'xcatd SSL: ';

/** A user's request ends in `for USER@HOST`. A node has no certificate, and so no user. */
const fromNode = /^\S+( to \S+)? for [^@\s]+( |$)/;
/** The title of an rpower request has its node range, but only the client's command line has the action. */
const powerClient = /(?:^|\/)rpower (?:-\S+ )*(\S+) (.*)$/;

/** The process that flashes one node's BMC. It outlives its request, and another command may have started it. */
const flashingChild = /^\S+: rflash child process/;

/** Whether a request is a firmware update, which may ruin a BMC if it is cut off. */
export function isFlash({ title }: { readonly title: string }): boolean {
  return /^rflash( |:|$)/.test(title) || flashingChild.test(title);
}

function isHarmless(title: string, powerClients: readonly string[]): boolean {
  if (harmlessCommand.test(title) || fromNode.test(title)) return true;
  const range = /^rpower to (\S+?):?( |$)/.exec(title)?.[1];
  const actions = powerClients.flatMap((words) => {
    const [, nodes, action = ''] = powerClient.exec(words) ?? [];
    return nodes === range ? [action] : [];
  });
  return actions.length > 0 && actions.every((action) => /\b(bmc)?stat(e|us)?\b/.test(action));
}

/** The requests on this node that may change something. */
export function runningRequests(): XcatdRequests {
  const found = findXcatProcesses(
    (words) => words.startsWith(prefix) || flashingChild.test(words) || powerClient.test(words),
  ).map((pid) => ({ pid, words: commandLine(pid) }));
  const powerClients = found.map(({ words }) => words).filter((words) => powerClient.test(words));
  const isChange = (words: string) =>
    words.startsWith(prefix) ? !isHarmless(words.slice(prefix.length), powerClients) : flashingChild.test(words);
  const pids = found.filter(({ words }) => isChange(words)).map(({ pid }) => pid);
  const titleOf = (pid: number) => commandLine(pid).replace(prefix, '').slice(0, titleLength);
  const flashing = pids.filter((pid) => isFlash({ title: titleOf(pid) }));
  const bootedAt = Date.now() / 1000 - uptimeSeconds();
  // The plugins of a request run in child processes with the same title.
  const oldestFirst = (among: readonly number[]) =>
    topLevelPids(among)
      .map((pid) => ({ pid, title: titleOf(pid), began: Math.round(bootedAt + (processStartTime(pid) ?? 0)) }))
      .filter(({ title }) => title !== '')
      .sort((one, other) => one.began - other.began);
  const requests = [...oldestFirst(flashing), ...oldestFirst(pids.filter((pid) => !flashing.includes(pid)))];
  return { count: requests.length, oldest: requests.slice(0, namedAtMost) };
}

export function withWriters({ count, oldest }: XcatdRequests, writers: readonly RunningRequest[]): XcatdRequests {
  return { count: count + writers.length, oldest: [...oldest, ...writers.slice(0, namedAtMost)] };
}

/** Whether a firmware update runs on this node, which a restart of xcatd would cut off. */
export function isFlashRunning(): boolean {
  return runningRequests().oldest.some(isFlash);
}

/** Publishes the requests in a private node attribute for the other node. Returns whether that succeeded. */
export function publishRequests(requests: XcatdRequests): Promise<boolean> {
  const value = Buffer.from(JSON.stringify(requests)).toString('base64url');
  return succeeds(setAttribute(nodeAttributes.xcatdRequests, value));
}

/** The requests that `node` has published; undefined where it does not report them. */
export async function publishedRequests(node: string, deadline: Deadline): Promise<XcatdRequests | undefined> {
  const value = (await attributeOf(node, nodeAttributes.xcatdRequests, deadline)) ?? '';
  return ifValid<XcatdRequests>(tryParseJson(Buffer.from(value, 'base64url').toString()), {
    count: number,
    oldest: anyList,
  });
}

/** Such as `1 xCAT request: updatenode to cn1 for root@localhost (running for 95 s)`. */
export function requestsText({ count, oldest }: XcatdRequests): string {
  const age = (began: number) => Math.max(0, Math.round(Date.now() / 1000 - began));
  const named = oldest.map(({ title, began }) => `${printable(title)} (running for ${age(began)} s)`);
  const more = count > oldest.length ? `, and ${count - oldest.length} more` : '';
  const noun = oldest.some(({ isWriter }) => isWriter) ? 'command' : 'xCAT request';
  return `${count} ${noun}${count === 1 ? '' : 's'}: ${named.join(', ')}${more}`;
}
