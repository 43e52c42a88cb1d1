import { type Test, test } from 'tap';
import { agent as sharedData } from '../../../../agents/xcat-shareddata';
import { querySiteTable } from '../../../../lib/commands/failover/site-mistake';
import { planWithoutPacemaker } from '../../../../lib/commands/failover/without-pacemaker';
import { journalFile } from '../../../../lib/journal/journal';
import { Deadline } from '../../../../lib/ocf/deadline';
import { xcatdPsTitles } from '../../../../lib/resources/services/xcatd/service';
import { machine, type Program } from '../../agents/machine';
import { options, record } from '../setup/samples';

const manifest = { layout: 1, set: 'our-set', database: 'sqlite', xcatVersion: '2.17', paths: ['/etc/xcat'] };
const ports = { xcatdport: '3001', xcatiport: '3002' };
const deadline = () => Deadline.in(60_000);
const dumping = (site: object) => () => ['#key,value', ...Object.entries(site)].join('\n');

/** A node that is set up. `parts` says what runs on it. */
async function node(t: Test, tabdump: Program, parts = ['data', 'xcatd']) {
  const mn1 = machine(t, {
    files: {
      [journalFile]: JSON.stringify({ layout: 1, node: 'mn1', options, entries: [] }),
      '/var/lib/xcatha/set.json': '{"set":"our-set"}',
      '/shared/.xcatha/manifest.json': JSON.stringify(manifest),
      '/shared/.xcatha/nodes/mn1.json': JSON.stringify(record),
      '/shared/etc/xcat/site.sqlite': '',
    },
    units: { xcatd: { processes: xcatdPsTitles, ports: [3001, 3002] } },
    programs: { tabdump, perl: () => 'rejected' },
    simulatedTime: true,
  });
  if (parts.includes('data')) await mn1.run(sharedData, 'start', { directory: '/shared', links: '/etc/xcat' });
  if (parts.includes('xcatd')) mn1.systemd.systemctl(['start', 'xcatd'], '');
}

for (const [key, site] of Object.entries({
  xcatdport: { xcatiport: '3002' },
  xcatconfdir: { ...ports, xcatconfdir: '/etc/xact' },
  xcatsslciphers: { ...ports, xcatsslciphers: 'HIHG' },
})) {
  test(`a running xcatd shows a mistake in site.${key}`, async (t) => {
    await node(t, dumping(site));
    t.match(await querySiteTable(deadline()), { mistake: key });
  });
}

test('a good site table has no mistake', async (t) => {
  await node(t, dumping(ports));
  t.strictSame(await querySiteTable(deadline()), { mistake: undefined });
});

for (const [title, tabdump, parts] of [
  ['xcatd hangs', () => null, undefined],
  ['xcatd denies the request', () => ({ code: 1, stderr: 'Error: Permission denied for request' }), undefined],
  ['xcatd is down', dumping({}), ['data']],
  ["xcatd runs on a passive host's own tables", dumping({}), ['xcatd']],
] as const) {
  test(`the site table is unknown if ${title}`, async (t) => {
    await node(t, tabdump, parts && [...parts]);
    t.equal(await querySiteTable(deadline()), undefined);
  });
}

test('without Pacemaker, only --force stops an xcatd that could not start again', async (t) => {
  await node(t, dumping({ xcatiport: '3002' }));
  await t.rejects(planWithoutPacemaker('deactivate', deadline(), {}), {
    id: 'no-other-node',
    message: /xcatd would not work after a move: table site has no row xcatdport/,
  });
  await t.resolves(planWithoutPacemaker('deactivate', deadline(), { force: true }));
  await t.resolves(planWithoutPacemaker('activate', deadline(), {}), 'a start is not refused');
});
