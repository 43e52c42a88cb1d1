import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { recordChildStall } from '../../../../lib/host/storage/stuck-child';
import { machine } from '../../agents/machine';

/** Returns the standstill of a child that has been blocked for 150 s, while its disk has done this much in every second. */
function standstillWith(t: Test, { reads = 0, writes = 0, sectors = 0, pendingReads = 0 }): number {
  const { systemd } = machine(t, { files: { '/proc/self/mountinfo': '2 1 8:16 / /shared rw - ext4 /dev/sdb rw\n' } });
  const pid = systemd.begin('dd', 4_999_999);
  writeFileSync(`/proc/${pid}/task/${pid}/stat`, readFileSync(`/proc/${pid}/stat`, 'utf8').replace(') S', ') D'));
  mkdirSync('/sys/dev/block/8:16', { recursive: true });
  writeFileSync('/sys/dev/block/8:16/inflight', `       ${pendingReads}        1\n`);
  const lookAt = (second: number) => {
    const counters = [reads, 0, 8 * reads, reads, writes, 0, sectors, writes, 0, 1, 1].map((rate) => rate * second);
    writeFileSync('/sys/dev/block/8:16/stat', `    ${counters.join('    ')}\n`);
    writeFileSync('/proc/uptime', `${1000 + second}.00 0\n`);
    return recordChildStall('/shared', pid).seconds;
  };
  lookAt(0);
  return lookAt(150);
}

test('the empty writes of a flush, and reads, are no progress of a frozen disk', async (t) => {
  t.equal(standstillWith(t, { reads: 10, writes: 1 }), 150);
});

test('a disk that writes any data is only busy', async (t) => {
  t.equal(standstillWith(t, { writes: 1, sectors: 1 }), 0);
});

test('the heartbeat is no progress of a disk whose reads hang', async (t) => {
  t.equal(standstillWith(t, { writes: 1, sectors: 8, pendingReads: 1 }), 150);
});

test('a disk with a queue of reads is only busy while it completes some', async (t) => {
  t.equal(standstillWith(t, { reads: 1, writes: 1, sectors: 8, pendingReads: 30 }), 0);
});
