import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { uptimeSeconds } from '../../host/clock';
import { replaceFile } from '../../host/files/atomic-file';
import { jsonValue, withFields } from '../../host/files/json';
import { readLocalFile } from '../../host/files/local-file';
import { withLockOrTimeout } from '../../host/lock';
import { unitProcesses } from '../../host/programs/unit-processes';
import { stopTrigger } from '../../host/programs/units';
import { Deadline } from '../../ocf/deadline';
import { running } from '../../services/running';
import { attachedSet } from '../../xcat/attached';
import { readTable } from '../../xcat/client';
import { xcatdUnit } from '../../xcat/layout';
import { isSetUp } from '../../xcat/records/local-set';
import { withdrawReadiness } from '../messages';
import { forwarding, measure } from './measure';
import {
  confirmReport,
  fittedScope,
  type KeyPair,
  keyedDigests,
  newKeyPair,
  publishReport,
  type Report,
  readReports,
  withdrawReport,
} from './report';
import { emptyScope, readScope, type Scope } from './scope';

/** Runs `refreshReport` and the readiness test on every node that is set up, so that no monitor has to. */
export const compareTimer = 'xcatha-compare.timer';

export const stateDirectory = '/run/xcatha-compare';
const stateFile = join(stateDirectory, 'state.json');
const limitMs = 50_000;
/** How often the timer reads xCAT's tables, and confirms a report that has not changed, in seconds. */
const scopeSeconds = 600;
const confirmSeconds = 300;
/** The timer pauses this many times as long as the last measurement took, so that large sources cost 1% of a core. */
const pauseFactor = 100;

/** What a node keeps between runs. Times are in seconds after boot. */
interface State {
  readonly keys: KeyPair;
  readonly scopeDue: number;
  readonly measurementDue: number;
}

/** A request from `check` to measure everything now. On the active node, `check` has read the scope itself. */
export interface Demand {
  readonly scope?: Scope | undefined;
}

/**
 * Publishes this node's report if it has changed, and returns it; undefined on a node that is not set up. It blocks where a source is on
 * dead storage. @throws Failure as runOk; system errors.
 */
export async function refreshReport(demand?: Demand, latest = Deadline.in(limitMs)): Promise<Report | undefined> {
  if (!isSetUp()) return undefined;
  mkdirSync(stateDirectory, { recursive: true, mode: 0o700 });
  const deadline = latest.within(limitMs);
  return withLockOrTimeout(join(stateDirectory, 'lock'), deadline.within(limitMs / 3), () => refresh(demand, deadline));
}

async function refresh(demand: Demand | undefined, deadline: Deadline): Promise<Report> {
  const state = readState();
  const reports = await readReports(deadline);
  const published = reports.find(({ key }) => key === state.keys.public);
  const peerKeys = reports.filter((report) => report !== published).map(({ key }) => key);
  const [newest = { scope: emptyScope, version: 0 }] = reports.toSorted((one, other) => other.version - one.version);
  const isScopeDue = !demand && (newest.version === 0 || uptimeSeconds() >= state.scopeDue);
  const read = isScopeDue ? await currentScope(deadline) : demand?.scope;
  const scope = read ? fittedScope(read) : newest.scope;
  const version = newest.version + (isDeepStrictEqual(scope, newest.scope) ? 0 : 1);
  const isAnswered = published?.version === version && peerKeys.every((key) => key in published.digests);
  if (isAnswered && !demand && !isScopeDue && uptimeSeconds() < state.measurementDue) return published;

  const began = uptimeSeconds();
  const own = await measure(scope, deadline);
  const now = uptimeSeconds();
  const next: State = {
    keys: state.keys,
    scopeDue: isScopeDue || demand?.scope ? now + scopeSeconds : state.scopeDue,
    measurementDue: now + Math.min((now - began) * pauseFactor, confirmSeconds),
  };
  await replaceFile(stateFile, JSON.stringify(next), 0o600);
  const digests = Object.fromEntries(peerKeys.map((key) => [key, keyedDigests(own, state.keys, key)]));
  const content = { key: state.keys.public, scope, version, forwarding: forwarding(), digests };
  const report: Report = { ...content, at: Math.floor(Date.now() / 1000) };
  if (!published || !isDeepStrictEqual({ ...published, ...content }, published)) await publishReport(report, deadline);
  else if (Math.abs(report.at - published.at) >= confirmSeconds) await confirmReport(report.at, deadline);
  return report;
}

function readState(): State {
  const fields = { keys: 'object', scopeDue: 'number', measurementDue: 'number' } as const;
  const saved = withFields<State>(jsonValue(readLocalFile(stateFile)), fields);
  return saved ?? { keys: newKeyPair(), scopeDue: 0, measurementDue: 0 };
}

/** Undefined on a passive node, and while xcatd or the storage does not answer: the last scope stays in force. */
async function currentScope(deadline: Deadline): Promise<Scope | undefined> {
  const directory = attachedSet()?.directory;
  const isServing = running.all().some(({ hostsRestored }) => hostsRestored) && unitProcesses(xcatdUnit).length > 0;
  if (directory === undefined || !isServing) return undefined;
  const limit = deadline.within(limitMs / 2);
  try {
    const read = (table: string) => readTable(table, limit);
    const tables = { site: await read('site'), osimage: await read('osimage'), policy: await read('policy') };
    return await readScope(tables, directory, limit);
  } catch {
    return undefined;
  }
}

/** Ends the comparison on a node that leaves the pair. Throws system errors. */
export async function stopComparing(deadline: Deadline): Promise<void> {
  await stopTrigger(compareTimer, deadline);
  await withdrawReport(deadline);
  await withdrawReadiness(deadline);
  rmSync(stateDirectory, { recursive: true, force: true });
}
