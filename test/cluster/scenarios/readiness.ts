import { type Test, test } from 'tap';
import type { LabNode } from '../../lab';
import { waitFor, waitUntil } from '../../lab/processes';
import { type Damage, damagesFor } from '../faults/passive-node';
import type { EngineName } from '../support/databases';
import { retest, status } from '../support/readiness-steps';
import { Site } from '../support/site';

// A passive node is damaged in many ways. The active node says so before any failover, and stops saying so after the repair.

const limitMs = 300_000;

async function attributes(node: LabNode): Promise<string[]> {
  const shown = await node.run(['crm_mon', '-1', '--exclude=all', '--include=attributes']);
  return [...shown.matchAll(/Node: (\w+):\n(?:.*xcat-ping.*\n)?.*xcatha-ready\s*: (.*\S)/g)].map(
    ([, name, value]) => `${name} ${value}`,
  );
}

export async function becomesReady(t: Test, active: LabNode, passive: LabNode): Promise<void> {
  const alarms = new Set<string>();
  const hasVerdict = ({ state, reasons }) => {
    for (const reason of reasons) alarms.add(reason);
    return state === 'ready' || state === 'not-ready';
  };
  await waitFor(() => status(active), hasVerdict, `${passive.name} has a verdict`, limitMs);
  t.same([...alarms], [], 'no alarm on the way');
  for (const node of [active, passive]) {
    const stdout = new RegExp(
      `^readiness +${passive.name} is ready to take over \\(tested \\d+ s ago\\)\nresources`,
      'm',
    );
    t.match(await node.exec(['xcatha-setup', 'status']), { code: 0, stdout }, `status on ${node.name}`);
  }
  const isShown = async () => (await attributes(active)).join() === `${passive.name} yes`;
  await t.resolves(waitUntil(isShown, limitMs, 'crm_mon shows it for the passive node alone'));
}

async function showAndClear(t: Test, damages: readonly Damage[], active: LabNode, passive: LabNode): Promise<void> {
  const shell = (node: LabNode, text = '') => node.run(['sh', '-ec', `. /etc/profile.d/xcat.sh; ${text}`]);
  for (const { onActive, make } of damages) await shell(active, onActive?.make).then(() => shell(passive, make));
  const found = await retest(active);
  t.match(found, { code: 1, state: 'not-ready' });
  for (const { what, reason } of damages) t.match(found.reasons.join('\n'), reason, what);
  t.same(
    found.reasons.filter((line) => !damages.some(({ reason }) => reason.test(line))),
    [],
    'nothing else',
  );
  t.match(await attributes(active), [new RegExp(`^${passive.name} no: .*standby-`)]);
  t.match(
    (await active.exec(['xcatha-setup', 'check'], { timeoutMs: limitMs })).stdout,
    /warning +nodes-ready /,
    'check shows it too',
  );
  const move = await active.exec(['xcatha-failover', '--deactivate', '--force', '--dry-run']);
  t.match(move, { code: 0, stderr: `${passive.name} is not ready` }, 'a move warns');
  for (const { onActive, undo } of damages.toReversed())
    await shell(passive, undo).then(() => shell(active, onActive?.undo));
  // As a package would. Without its unit file, systemd has generated one from the init script.
  await passive.run(['systemctl', 'daemon-reload']);
  const { code, state, reasons } = await retest(active);
  t.same([code, state, reasons], [0, 'ready', []], 'after the repair');
}

export function readinessTests(engine: EngineName): void {
  let site: Site;
  let active: LabNode;
  let passive: LabNode;

  test('a new pair becomes ready without an alarm', async (t) => {
    site = await Site.fresh(`readiness-${engine}`, (line) => t.comment(line), { engine });
    await site.setUp('mn1');
    await site.setUp('mn2');
    active = await site.waitActive();
    passive = site.other(active);
    await active.run(['crm_resource', '--wait', '--timeout=180s'], { timeoutMs: limitMs });
    await becomesReady(t, active, passive);
  });

  for (const [title, damages] of Object.entries(damagesFor(engine)))
    test(title, (t) => showAndClear(t, damages, active, passive));

  test('status follows a change on either host, and its repair, without a command that asks for a test', async (t) => {
    const file = '/etc/rsyslog.d/site.conf';
    const becomes = (state: string) =>
      t.resolves(waitUntil(async () => (await status(active)).state === state, limitMs, state));
    await active.writeFile(file, 'local5.* /var/log/site\n');
    await becomes('not-ready');
    await passive.writeFile(file, 'local5.* /var/log/site\n');
    await becomes('ready');
  });

  test('a host answers without the watch on the log, and check reports one that does not answer', async (t) => {
    const check = async () => (await active.exec(['xcatha-setup', 'check'], { timeoutMs: limitMs })).stdout;
    await passive.run(['systemctl', 'mask', '--runtime', '--now', 'xcatha-answer.path']);
    t.notMatch(await check(), /has not answered/);
    await passive.run(['systemctl', 'stop', 'xcatha-compare.timer', 'xcatha-compare', 'xcatha-answer']);
    t.match(await check(), new RegExp(`warning +nodes-ready [^]*${passive.name} has not answered`));
    await passive.run(['systemctl', 'unmask', '--runtime', 'xcatha-answer.path']);
    await passive.run(['systemctl', 'start', 'xcatha-compare.timer']);
  });

  test('a firewall that opens the ports only for the virtual address is accepted', async (t) => {
    const rules = [`ip daddr ${site.lab.vip} accept`, 'th dport { 53, 67, 69, 80, 3001, 3002 } drop'];
    await passive.run([
      'nft',
      `table inet site { chain in { type filter hook input priority 0; ${rules.join('; ')}; }; }`,
    ]);
    t.match(await retest(active), { code: 0, state: /^ready$/ });
    await passive.run(['nft', 'delete table inet site']);
    t.notMatch(await passive.run(['nft', 'list', 'tables']), 'xcatha_probe', 'the test leaves no rule');
  });

  test('after a move the other node is tested, and a removal ends the tests', async (t) => {
    [active, passive] = [await site.move(passive.name), active];
    await active.run(['crm_resource', '--wait', '--timeout=180s'], { timeoutMs: limitMs });
    await becomesReady(t, active, passive);
    for (const node of [active, passive]) await node.run(['xcatha-setup', 'remove', '--yes'], { timeoutMs: limitMs });
    t.same(await attributes(active), []);
    await site.lab.down();
  });
}
