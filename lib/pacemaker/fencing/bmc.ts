import { lookup } from 'node:dns/promises';
import { uptimeSeconds } from '../../host/clock';
import { askBmc } from '../../host/network/datagrams';
import { loadState, runRecords, storeState } from '../../host/run-state';
import { raceTimeout } from '../../ocf/deadline';
import type { Cib } from '../cib';
import { type Device, isIpmi, mayFence } from './devices';
import { deviceOf, type Fencing, hasArbiter, type Level, levelsFor, readFencing } from './topology';

// A BMC loses power with its host. fence_ipmilan then needs a minute to fail, and only then does Pacemaker try the next level. A shorter
// timeout would also cut off a BMC that is slow, so the arbiter fails the level instead, if the BMC answers nothing at all.

const requests = 3;
const answerMs = 1000;
/** Calls of the arbiter belong to the same fencing until there has been a pause this long. */
const incidentSeconds = 300;

/**
 * Returns why the arbiter on `self` should pass on to the target's next level, if it should. It does so once in each incident: its next call
 * is for that level, and if that fails too, Pacemaker's further attempts give the BMC its full time.
 */
export async function whySkipBmcLevel(cib: Cib, target: string, self: string): Promise<string | undefined> {
  const { id, params = {} } = bmcWithFallback(readFencing(cib), target, self) ?? {};
  const host = params.ip ?? params.ipaddr;
  if (host === undefined) return undefined;
  const record = runRecords.bmcSkipped(target);
  const wasSkipped = uptimeSeconds() - Number(loadState(record)) < incidentSeconds;
  if (!wasSkipped && !(await isSilent(host, Number(params.ipport ?? 623)))) return undefined;
  storeState(record, uptimeSeconds());
  return wasSkipped ? undefined : `${id} is skipped for the next fencing level: the BMC at ${host} does not answer`;
}

/** The IPMI device of the first level with the arbiter, if the level after it can power the target off. */
function bmcWithFallback(fencing: Fencing, target: string, self: string): Device | undefined {
  const devicesOf = (level: Level | undefined) =>
    (level?.devices ?? []).map((id) => deviceOf(fencing, id)).filter((device) => device?.kind !== 'arbiter');
  const isFallback = (device: Device | undefined): boolean =>
    device?.kind === 'power' && device.isEnabled && mayFence(device, target) && !device.bannedFrom.includes(self);
  const levels = levelsFor(fencing, target);
  const first = levels.findIndex((level) => hasArbiter(fencing, level));
  const next = devicesOf(levels[first + 1]);
  if (next.length === 0 || !next.every(isFallback)) return undefined;
  return devicesOf(levels[first]).find((device) => device && isIpmi(device));
}

/** False if it cannot be asked over IPv4. The name server may have died with the target, so a lookup gets little time. */
async function isSilent(host: string, port: number): Promise<boolean> {
  const found = await raceTimeout(
    lookup(host).catch(() => undefined),
    answerMs,
    undefined,
  );
  if (found?.family !== 4) return false;
  for (let sent = 0; sent < requests; sent++)
    if (await askBmc({ address: found.address, port }, answerMs)) return false;
  return true;
}
