import { errorLine } from '../../host/programs/error-line';
import { run } from '../../host/programs/run';
import { unitName } from '../../host/programs/unit-files';
import type { Deadline } from '../../ocf/deadline';
import { catalogue } from '../catalogue';
import type { ServiceInstance } from '../selection';
import type { Configuration } from './configuration';

/** What systemd, named and Kea log when the server has read its files. */
const success = /^Started |reloading configuration succeeded|DHCP4_CONFIG_COMPLETE/;
const refusal = /reloading configuration failed|DHCP4_CONFIG_LOAD_FAIL/;
/** makedhcp has sent its change to Kea's control agent, so the file follows the server. */
const liveChange = /Received command 'reservation-(add|del)'/;
/** systemd says this as soon as it has sent the signal. */
const signal = /^Reloaded /;
/** Earlier monitors have searched the journal before this, ms. */
const searchedMs = 600_000;

/** `signalled`: the server was told to read them, and has not said how that went. */
type Load = 'loaded' | 'signalled' | 'unknown' | { readonly refusal: string };

/** Returns whether a running server has read its files since they last changed. Never throws. */
export async function lastLoad(
  { name, units: [unit = ''] }: ServiceInstance,
  { changedAt }: Configuration,
  deadline: Deadline,
): Promise<Load> {
  // xcatha itself reloads conserver after a change, and xCAT restarts goconserver.
  if (catalogue[name].family === 'consoles') return 'loaded';
  const limits = { deadline, timeoutMs: 3000 };
  // A site may have named log to files.
  if (name === 'named') {
    const [, time = ''] = /^last configured: (.*)/m.exec((await run('rndc', ['status'], limits)).stdout) ?? [];
    // The time is cut to whole seconds.
    if (Date.parse(time) + 1000 > changedAt) return 'loaded';
  }
  const since = (Math.max(changedAt, Date.now() - searchedMs) / 1000).toFixed(3);
  const pattern = [success, refusal, liveChange, signal].map(({ source }) => source).join('|');
  const search = [`--unit=${unitName(unit)}`, `--since=@${since}`, `--grep=${pattern}`, '--output=cat', '--no-pager'];
  const lines = (await run('journalctl', search, limits)).stdout.split('\n');
  const last = lines.findLast((line) => success.test(line) || refusal.test(line));
  if (last !== undefined && refusal.test(last)) return { refusal: errorLine(last.slice(last.search(refusal))) };
  if (last !== undefined || lines.some((line) => liveChange.test(line))) return 'loaded';
  return lines.some((line) => signal.test(line)) ? 'signalled' : 'unknown';
}
