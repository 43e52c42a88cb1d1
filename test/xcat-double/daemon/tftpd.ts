import { existsSync, mkdirSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { systemctl } from '../services/service';
import { delay, pause } from '../system/pause';
import { run } from '../system/run';

const PROGRAM = '/usr/sbin/in.tftpd';
const MAP = '/etc/tftpmapfile4xcat.conf';
/** How long the real one sleeps between ending other servers and starting its own (ms). */
const GAP = 1000;

/** Starts xcatd's own TFTP server after ending every other one: it comes and goes with xcatd. */
export async function startTftpd(site: ReadonlyMap<string, string>): Promise<void> {
  await systemctl('stop', 'tftpd-hpa');
  stopTftpd();
  // Nothing is served meanwhile.
  await pause(GAP);
  // The real one also waits for whatever has the name in its command line, and gives up after ten seconds.
  for (let seconds = 0; seconds < 10 && isNameInUse(); seconds++) await delay(1000);
  const directory = site.get('tftpdir') || '/tftpboot';
  if (!existsSync(directory)) mkdirSync(directory);
  const flags = site.get('tftpflags')?.match(/\S+/g) ?? ['-v', '-l', '-s', directory, '-m', MAP];
  const started = await run(PROGRAM, flags);
  if (started.code !== 0) console.error(`ERROR: Can not execute command ${PROGRAM} ${flags.join(' ')}.`);
}

/** Ends every in.tftpd of this node. */
export function stopTftpd(): void {
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    if (isTftpd(pid)) process.kill(Number(pid), 'SIGTERM');
  }
}

function isNameInUse(): boolean {
  return readdirSync('/proc').some((pid) => {
    try {
      return /^\d+$/.test(pid) && /in.tftpd/.test(readFileSync(`/proc/${pid}/cmdline`, 'utf8'));
    } catch {
      return false;
    }
  });
}

function isTftpd(pid: string): boolean {
  try {
    const isHere = readlinkSync(`/proc/${pid}/ns/pid`) === readlinkSync('/proc/self/ns/pid');
    return isHere && readFileSync(`/proc/${pid}/comm`, 'utf8').trim() === 'in.tftpd';
  } catch {
    return false;
  }
}
