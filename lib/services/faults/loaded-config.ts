import { run } from '../../host/programs/run';
import { unitName } from '../../host/programs/unit-files';
import type { Deadline } from '../../ocf/deadline';
import { catalogue } from '../catalogue';
import type { ServiceInstance } from '../selection';
import type { Configuration } from './configuration';

/** What systemd, named and Kea log when the files have been read, or when makedhcp has sent its change to Kea's control agent. */
const loadMessage =
  /^(Started|Reloaded) |reloading configuration succeeded|DHCP4_CONFIG_COMPLETE|Received command 'reservation-(add|del)'/m;
/** Earlier monitors have searched the journal before this, ms. */
const searchedMs = 600_000;

/** Whether a running server is known to have read its files since they last changed. Never throws. */
export async function isLoaded(
  { name, units: [unit = ''] }: ServiceInstance,
  { changedAt }: Configuration,
  deadline: Deadline,
): Promise<boolean> {
  // xcatha itself reloads conserver after a change, and xCAT restarts goconserver.
  if (catalogue[name].family === 'consoles') return true;
  const limits = { deadline, timeoutMs: 3000 };
  // A site may have named log to files.
  if (name === 'named') {
    const [, time = ''] = /^last configured: (.*)/m.exec((await run('rndc', ['status'], limits)).stdout) ?? [];
    // The time is cut to whole seconds.
    if (Date.parse(time) + 1000 > changedAt) return true;
  }
  const since = (Math.max(changedAt, Date.now() - searchedMs) / 1000).toFixed(3);
  const search = [`--unit=${unitName(unit)}`, `--since=@${since}`, `--grep=${loadMessage.source}`];
  return loadMessage.test((await run('journalctl', [...search, '--output=cat', '--no-pager'], limits)).stdout);
}
