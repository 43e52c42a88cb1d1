import { dirname } from 'node:path';
import { type Test, teardown, test } from 'tap';
import { waitIdle } from '../bench/idle';
import type { LabNode } from '../lab';
import { waitFor, waitUntil } from '../lab/processes';
import { countedFailures, runMonitors } from './ordinary-day/monitors';
import { missingOffers, type Offer, offers } from './ordinary-day/offers';
import { preamble, type Row, selectRows } from './ordinary-day/rows';
import { liveIn } from './sites/hand-edited';
import { editors, waitSaved } from './support/editors';
import { serviceUnits } from './support/profile-names';
import { Site } from './support/site';
import { statusOn } from './support/status-text';

// What works on a single host works on the pair, and a mistake disrupts no more than it would there. Each row runs before the set-up and
// after it. ROWS=new-hosts,dhcpd-typo selects rows.
const rows = selectRows(process.env.ROWS, Boolean(process.env.LAB_XCAT));

/** The exit code of a row's command, and the units that were stopped or restarted before its repair. */
interface Cost {
  readonly code: number | null;
  readonly interrupted: readonly string[];
}

const singleHostDropIn = '/run/systemd/system/service.d/rows.conf';

let site: Site;
const onSingleHost = new Map<string, Cost>();

teardown(() => site?.lab.down());

test('before the set-up, the single host provides all services', async (t) => {
  site = await Site.fresh(process.env.LAB ?? 'ordinary-day', (line) => t.comment(line));
  const node = site.lab.node('mn1');
  await liveIn(site, node);
  // The rows follow each other faster than a person types, and would reach systemd's limit of five starts in ten seconds.
  const limits = '[Unit]\nStartLimitIntervalSec=0\n[Service]\nRestartSec=1\n';
  await node.run(['mkdir', '-p', dirname(singleHostDropIn)]);
  await node.writeFile(singleHostDropIn, limits);
  await node.run(['systemctl', 'daemon-reload']);
  // As xCAT's guide advises, so that makehosts -n keeps the host's name.
  await site.xcat(node, 'mkdef', node.name, 'groups=management', `ip=${node.address}`);
  await servesAllBut(t, node, node.address, []);
});

for (const [name, row] of rows) {
  test(`single host: ${name} has the expected effect`, async (t) => {
    const node = site.lab.node('mn1');
    const { breaks = [], delays = [], fails = false } = row;
    const interruptions = await watchUnits(node);
    const { code, stdout } = await shell(node, row.command);
    t.equal(code !== 0, fails, `the command ${fails ? 'fails' : 'succeeds'}`, { stdout });
    await servesAllBut(t, node, node.address, [...breaks, ...delays]);
    t.strictSame(await missingOffers(site, node, node.address, breaks), breaks, 'the rest is not served');
    onSingleHost.set(name, { code, interrupted: await interruptions() });
    await repair(t, node, node.address, row);
  });
}

test('after the set-up, the pair provides all services', async (t) => {
  await shell(site.lab.node('mn1'), `rm ${singleHostDropIn}; systemctl daemon-reload`);
  for (const { name } of site.lab.nodes) await site.setUp(name);
  await servesAllBut(t, await site.waitActive(), site.lab.vip, []);
  await waitIdle(site);
});

for (const [name, row] of rows) {
  test(`pair: ${name} disrupts no more than on a single host`, async (t) => {
    const node = await site.waitActive();
    const single = onSingleHost.get(name);
    const interruptions = await watchUnits(node);
    const { code, stdout } = await shell(node, row.command);
    t.equal(code, single?.code, 'the exit code is the same', { stdout });
    if (row.failsOver) return failsOver(t, node, row);
    await runMonitors(site, node);
    await servesAllBut(t, node, site.lab.vip, [...(row.breaks ?? []), ...(row.delays ?? [])]);
    const others = (await interruptions()).filter((unit) => !single?.interrupted.includes(unit));
    t.strictSame(others, [], 'no other service is interrupted');
    await isReported(t, node, row);
    if (!t.passing()) t.comment(await status(node));
    const expected = row.powerCut ? await survivesPowerCut(t, node, row) : node;

    const active = site.lab.node(site.holders()[0] ?? node.name);
    await repair(t, active, site.lab.vip, row);
    if (row.reported) {
      await runMonitors(site, active);
      await t.resolves(waitReported(active, row.reported, false), 'the repair clears the report');
    }
    t.strictSame(site.holders(), [expected.name], 'the management node has not moved');
    const failures = await countedFailures(expected);
    t.strictSame(failures, [], 'no failure counts towards a move');
    if (failures.length > 0) await expected.run(['crm_resource', '--cleanup']).then(() => waitIdle(site));
  });
}

// A clean stop saves everything, so only a power cut shows whether an edit was saved when it was made.
test('pair: edits of /etc/hosts with vim and sed -i survive a power cut', async (t) => {
  const node = await site.waitActive();
  const lines = { vim: '10.88.0.190 archive', 'sed -i': '10.88.0.191 filer' };
  for (const [editor, line] of Object.entries(lines)) {
    await editors[editor](node, '/etc/hosts', line);
    await waitSaved(node, site.directory, 'hosts', line);
  }
  await node.powerCut();
  const survivor = await site.waitActive(site.other(node).name);
  const resolved = await survivor.run(['getent', '-s', 'files', 'hosts', 'archive', 'filer']);
  t.strictSame(resolved.trim().replace(/ +/g, ' ').split('\n'), Object.values(lines));
});

async function isReported(t: Test, node: LabNode, { reported, breaks }: Row): Promise<void> {
  if (!reported) return;
  await t.resolves(waitReported(node, reported, true), 'status gives the cause');
  if (!breaks?.includes('xcat')) return;
  const { stdout } = await node.exec(['xcatha-setup', 'status', '--format', 'prometheus'], { timeoutMs: 120_000 });
  t.match(stdout, /^xcatha_service_up\{service="xcatd"\} 0$/m, 'xcatd does not count as up');
  t.match(stdout, /^xcatha_status_code 1$/m, 'the pair is degraded');
}

/** Returns the node that has taken over. */
async function survivesPowerCut(t: Test, node: LabNode, row: Row): Promise<LabNode> {
  t.strictSame(await countedFailures(node), [], 'nothing has failed before the power cut');
  await node.powerCut();
  const survivor = await site.waitActive(site.other(node).name);
  await servesAllBut(t, survivor, site.lab.vip, row.breaks ?? []);
  t.equal((await survivor.exec(['systemctl', 'is-active', 'xcatd'])).code, 0, 'xcatd runs after the takeover');
  await isReported(t, survivor, row);
  await node.boot();
  await site.lab.cluster.waitQuorate({ timeoutMs: 240_000 });
  await waitIdle(site);
  return survivor;
}

async function failsOver(t: Test, node: LabNode, row: Row): Promise<void> {
  const other = await site.waitActive(site.other(node).name, 480_000);
  await servesAllBut(t, other, site.lab.vip, []);
  t.equal((await shell(node, row.repair ?? '')).code, 0, 'the repair succeeds');
  await other.run(['crm_resource', '--cleanup']);
  await waitIdle(site);
}

function shell(node: LabNode, script: string): ReturnType<LabNode['exec']> {
  return node.exec(['bash', '-c', `${preamble}\n${script}`], { timeoutMs: 300_000 });
}

async function status(node: LabNode): Promise<string> {
  return (await statusOn(node)).stdout;
}

/** Waits, because the report may come from a monitor of depth 0, which keeps its interval. */
function waitReported(node: LabNode, cause: RegExp, isShown: boolean): Promise<unknown> {
  return waitFor(
    () => status(node),
    (text) => cause.test(text) === isShown,
    `status ${isShown ? 'shows' : 'no longer shows'} ${cause}`,
  );
}

async function repair(t: Test, node: LabNode, address: string, row: Row): Promise<void> {
  if (!row.repair) return;
  const { code, stdout } = await shell(node, row.repair);
  t.equal(code, 0, 'the repair succeeds', { stdout });
  await servesAllBut(t, node, address, []);
}

/** Waits, because a server that has just been restarted may not answer yet. */
async function servesAllBut(t: Test, node: LabNode, address: string, broken: readonly Offer[]): Promise<void> {
  let missing = offers.filter((offer) => !broken.includes(offer));
  const message = `it serves ${missing.join(', ')}`;
  const isServed = async () => {
    missing = await missingOffers(site, node, address, missing);
    return missing.length === 0;
  };
  await waitUntil(isServed, 120_000, message).catch(() => undefined);
  t.strictSame(missing, [], message);
}

/** Returns a function that lists the running units that have been stopped or restarted since. */
async function watchUnits(node: LabNode): Promise<() => Promise<string[]>> {
  const units = [...serviceUnits(site.names), 'xcatha-tftp'];
  const states = async () =>
    (await node.run(['systemctl', 'show', '--property=InvocationID,ActiveState', ...units])).trim().split('\n\n');
  const before = await states();
  return async () => {
    const now = await states();
    return units.filter((_unit, index) => before[index]?.includes('=active') && now[index] !== before[index]);
  };
}
