import { test } from 'tap';
import { stuckNodes } from '../../../lib/xcat/boot-status';

const unix = (iso) => Date.parse(iso) / 1000;
const outage = (began, ended) => ({ began: unix(began), ended: unix(ended) });
const night = outage('2026-03-04T03:00:00Z', '2026-03-04T03:00:20Z');

/** What is advised for one node: `reset`, `look` or `nothing`. */
function advice(status, statustime, { outages = [night], zone = 'UTC', disable = '', offsets = [] } = {}) {
  const now = Math.max(...outages.map(({ ended }) => ended)) + 3 * 3600;
  const [node] = stuckNodes([{ node: 'cn1', status, statustime, disable }], outages, now, zone, offsets);
  return node ? (node.mayBeWorking ? 'look' : 'reset') : 'nothing';
}

test('only a node that is booting is listed, and no reset is advised if it may still be working', async (t) => {
  const statuses = {
    reset: ['powering-on', 'netbooting'],
    look: ['installing', 'postbooting', 'booting', 'discovering', 'configuring'],
    nothing: ['booted', 'failed', 'powering-off', 'standingby', 'shell', 'bmcready', 'alive', 'noping', 'defined', ''],
  };
  for (const [expected, all] of Object.entries(statuses))
    for (const status of all) t.equal(advice(status, '03-04-2026 02:59:00'), expected, status);
  t.equal(advice('powering-on', '03-04-2026 02:59:00', { disable: '1' }), 'nothing', 'a disabled row');
});

test('a status from after the outage, or from long before it, is ignored', async (t) => {
  t.equal(advice('netbooting', '03-04-2026 03:00:20'), 'reset');
  t.equal(advice('netbooting', '03-04-2026 03:00:21'), 'nothing');
  t.equal(advice('powering-on', '03-04-2026 02:30:00'), 'reset');
  t.equal(advice('powering-on', '03-04-2026 02:29:59'), 'nothing');
  t.equal(advice('installing', '03-04-2026 01:00:00'), 'look', 'an installation takes longer');
  t.equal(advice('installing', '03-04-2026 00:59:59'), 'nothing');
  t.equal(advice('powering-on', '03-04-2025 02:59:00'), 'nothing', 'last year');
});

test('a boot is listed if it began shortly before any outage, but not between two outages', async (t) => {
  const outages = [night, outage('2026-03-04T09:00:00Z', '2026-03-04T09:00:05Z')];
  const times = ['02:59:00', '06:00:00', '08:59:00'];
  t.same(
    times.map((time) => advice('powering-on', `03-04-2026 ${time}`, { outages })),
    ['reset', 'nothing', 'reset'],
  );
});

test('a boot with an invalid or future time is listed for inspection, and a status without a time is ignored', async (t) => {
  for (const time of ['yesterday', '2026-03-04 02:59:00', '13-04-2026 02:59:00', '03-04-2026 11:59:00'])
    t.equal(advice('powering-on', time), 'look', time);
  t.equal(advice('installing', ''), 'nothing');
});

test('times are local, also when daylight saving begins or ends', async (t) => {
  t.equal(advice('powering-on', '03-04-2026 08:29:00', { zone: 'Asia/Kolkata' }), 'reset');
  t.equal(advice('powering-on', '03-04-2026 02:59:00', { zone: 'Asia/Kolkata' }), 'nothing');
  const inBerlin = (time, began) =>
    advice('powering-on', time, { zone: 'Europe/Berlin', outages: [outage(began, began)] });
  t.equal(inBerlin('03-29-2026 01:58:00', '2026-03-29T01:02:00Z'), 'reset', 'four minutes before 03:02');
  t.equal(inBerlin('10-25-2026 02:28:00', '2026-10-25T00:30:00Z'), 'reset', 'the first 02:30');
  t.equal(inBerlin('10-25-2026 02:28:00', '2026-10-25T01:30:00Z'), 'reset', 'the second 02:30');
  t.equal(inBerlin('10-25-2026 03:01:00', '2026-10-25T01:30:00Z'), 'nothing');
  t.equal(inBerlin('01-01-2027 00:00:00', '2026-12-31T23:01:00Z'), 'reset', 'midnight');
});

test("a status that the former active node wrote is read in that node's time zone", async (t) => {
  const from = (hours, time, status = 'powering-on') => advice(status, time, { offsets: [hours * 3600] });
  t.equal(from(-5, '03-03-2026 21:59:00'), 'reset', 'west');
  t.equal(from(1, '03-04-2026 03:59:00'), 'reset', 'east');
  t.equal(from(5.5, '03-04-2026 08:29:00'), 'reset', 'in the future here');
  t.equal(from(-5, '03-03-2026 21:59:00', 'installing'), 'look');
  t.equal(from(-5, '03-03-2026 20:59:00'), 'nothing', 'long before the outage');
  t.equal(from(1, '03-04-2026 05:00:00'), 'nothing', 'after the outage in both zones');
  t.equal(from(3, '03-04-2026 05:59:00'), 'look', 'this node may have written it a minute ago');
  t.equal(from(0, '03-04-2026 02:59:00'), 'reset', 'the same zone');
});
