import { execFileSync } from 'node:child_process';
import { test } from 'tap';
import { findArmedNodes, rearmWarnings } from '../../../../lib/commands/backup/armed-nodes';
import { expandRange, rangeItems } from '../../../../lib/xcat/node-range';
import { remedyLines } from '../../printed';

const install = 'install rhels9-x86_64-store';
const osimage = [
  { imagename: 'disk', provmethod: 'install' },
  { imagename: 'light', provmethod: 'netboot' },
];

function armedIn(chain, others = {}) {
  const tables = {
    chain,
    osimage,
    nodelist: [{ node: 'cn1', groups: 'store,all' }],
    nodetype: [{ node: 'all', provmethod: 'disk' }],
    mac: [{ node: 'cn1', mac: '52:54:00:00:00:01' }],
    ...others,
  };
  return findArmedNodes(async (table) => tables[table]);
}

test('a node is armed by any step that is not known to be harmless, now or to come', async (t) => {
  const both = { currstate: 'boot', currchain: 'boot' };
  const rest = { currchain: 'boot' };
  for (const [currstate, currchain, chain, disarmed, argument] of [
    [install, 'boot', '', both, 'osimage=disk'],
    [install, 'runcmd=a,shell', '', both, 'osimage=disk,runcmd=a,shell'],
    ['runimage=http://mn/a.tgz', 'runimage=http://mn/a.tgz', '', both, 'runimage=http://mn/a.tgz'],
    ['runcmd=bmcsetup', 'osimage=light', '', both, 'runcmd=bmcsetup,osimage=light'],
    ['novel', '', '', both, 'novel'],
    ['shell', 'standby;osimage=disk:reboot4deploy', '', rest, 'shell,standby,osimage=disk:reboot4deploy'],
    ['boot', 'osimage=deleted', '', rest, 'boot,osimage=deleted'],
    ['netboot a-b-c', 'runcmd=a', '', rest, 'osimage=disk,runcmd=a'],
    ['', '', 'runcmd=a,osimage=disk', both, 'runcmd=a,osimage=disk'],
    ['boot', '', 'osimage=disk', rest, undefined],
  ]) {
    const armed = await armedIn([{ node: 'cn1', currstate, currchain, chain }]);
    t.strictSame(
      armed,
      [{ node: 'cn1', state: { currstate, currchain }, disarmed, argument }],
      `${currstate}|${currchain}`,
    );
  }
});

test('diskless, installed, waiting and undiscovered nodes have no armed state', async (t) => {
  for (const [currstate, currchain] of [
    ['netboot a-b-c', ''],
    ['statelite a-b-c', 'osimage=light:reboot4deploy'],
    ['boot', 'boot'],
    ['standby', ''],
    ['shell', 'shutdown'],
    ['offline', ''],
    ['iscsiboot', ''],
  ])
    t.same(await armedIn([{ node: 'cn1', currstate, currchain, chain: 'osimage=disk' }]), [], currstate);
  t.same(await armedIn([{ node: 'store', chain: 'osimage=disk' }], { mac: [] }), []);
  t.same(await armedIn([{ node: 'cn1', currstate: install, disable: '1' }]), []);
});

test("a group's row is disarmed, and the commands name only the members that inherit it", async (t) => {
  const nodelist = ['cn1', 'cn2'].map((node) => ({ node, groups: 'store,all' }));
  const chain = [
    { node: 'store', currstate: install },
    { node: 'cn2', currstate: 'boot', currchain: 'boot' },
  ];
  t.match(await armedIn(chain, { nodelist }), [
    { node: 'cn1', argument: 'osimage=disk' },
    { node: 'store', argument: undefined, disarmed: { currstate: 'boot' } },
  ]);
});

test("the commands run as printed, with thousands of nodes and with the site's text", async (t) => {
  const scattered = Array.from({ length: 3000 }, (_, at) => `n${at * 2}`);
  const odd = `runcmd=echo "it's" $(false) \`false\``;
  const armed = [...scattered.map((node) => ({ node, argument: 'osimage=disk' })), { node: 'cn1', argument: odd }];
  const [{ remedy }] = rearmWarnings([...armed, { node: 'group' }], 'the tables');
  const script = ['nodeset() { printf "%s\\t%s\\n" "$@"; }', ...remedyLines(remedy).slice(1)].join('\n');
  const calls = execFileSync('bash', ['-ec', script], { encoding: 'utf8' }).trimEnd().split('\n');
  const set = calls.flatMap((call) => {
    const [range, argument] = call.split('\t');
    return rangeItems(range).flatMap((item) => expandRange(item, () => false).map((node) => ({ node, argument })));
  });
  t.same(set, armed);
  t.ok(calls.length < 20);
  t.same(rearmWarnings([{ node: 'group' }], 'the tables'), []);
});
