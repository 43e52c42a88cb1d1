import { test } from 'tap';
import { parseCib } from '../../../../lib/pacemaker/cib';
import { refusalCause } from '../../../../lib/pacemaker/fencing/arbiter-refusal';
import { arbiter, cluster, level, ownDevices, ownLevels } from '../../cluster/fencing/clusters';

const written = 'Fri Dec 25 03:00:00 2026';
const after = (seconds: number) => ({
  target: 'mn2',
  self: 'mn1',
  action: 'off' as const,
  startedAt: Date.parse(written) + 1000 * seconds,
});

async function configurations() {
  const { text } = await cluster([arbiter, ...ownDevices], ownLevels);
  const repaired = await parseCib(text.replace('<cib ', `<cib cib-last-written="${written}" `));
  return { repaired, broken: await cluster([arbiter, ...ownDevices], [level('mn2', 1, 'fence-xcatha')]) };
}

test('a fencing attempt that may have begun before its level was repaired is refused once', async (t) => {
  process.env.HA_RSCTMP = t.testdir();
  const { broken, repaired } = await configurations();
  t.equal(refusalCause(repaired, after(1)), undefined, 'a recent CIB change alone causes no refusal');
  t.match(refusalCause(broken, after(-1)), /no fencing device/);
  t.match(refusalCause(repaired, after(1)), /may have begun before/);
  t.equal(refusalCause(repaired, after(2)), undefined);
});

test('an attempt long after the repair is not refused, nor is a manual call', async (t) => {
  process.env.HA_RSCTMP = t.testdir();
  const { broken, repaired } = await configurations();
  refusalCause(broken, after(-1));
  t.equal(refusalCause(repaired, { ...after(1), startedAt: undefined }), undefined);
  t.equal(refusalCause(repaired, after(60)), undefined);
});

test('a reboot request from the fencer is refused whatever the CIB says, since it means that no device follows', async (t) => {
  const { repaired } = await configurations();
  t.match(refusalCause(repaired, { ...after(60), action: 'reboot' }), /may have begun before/);
  t.equal(refusalCause(repaired, { ...after(60), action: 'reboot', startedAt: undefined }), undefined);
});
