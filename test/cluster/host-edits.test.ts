import tap, { type Test, test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { liveIn } from './sites/hand-edited';
import { guard, type HostEdit, hostEdits, tableEdits } from './sites/host-edits';
import { freshSite, limit } from './support/backup-steps';
import { check, pretendClockIsSynchronised } from './support/check-results';
import type { Site } from './support/site';

// A lived-in site gets a second host. What only the first one has is named before any move.

let site: Site;
let mn1: LabNode;
let mn2: LabNode;
let edits: readonly HostEdit[];

const shell = (node: LabNode, text: string) => site.xcat(node, 'sh', '-ec', text);

async function becomes(t: Test, active: LabNode, state: string): Promise<string> {
  let text = '';
  const isSo = async () => {
    text = (await active.exec(['xcatha-setup', 'status', '--json'])).stdout;
    return JSON.parse(text).readiness[0]?.state === state;
  };
  await t.resolves(waitUntil(isSo, 300_000, `the passive node is ${state}`), state, { text });
  return text;
}

/** The findings of the comparison that count for the exit code. */
async function differences(node: LabNode): Promise<string[]> {
  return (await check(node))
    .filter(({ id, state }) => /^nodes-(?!ready)/.test(id) && !/^(ok|skipped)$/.test(state))
    .map(({ id, evidence }) => `${id}: ${evidence}`);
}

test("the first host's plan names its jobs", async (t) => {
  site = await freshSite(tap, 'host-edits');
  [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  edits = hostEdits(site.names);
  await liveIn(site, mn1);
  for (const node of [mn1, mn2]) {
    await pretendClockIsSynchronised(site, node);
    await node.run(['sysctl', '-q', 'net.ipv4.ip_forward=0']);
  }
  await shell(mn1, [...edits.map(({ make }) => make), tableEdits].join('\n'));
  const { warnings } = JSON.parse(await mn1.run([...site.setupCommand, '--dry-run', '--json'], limit));
  for (const { what, named } of edits.filter(({ corrected }) => corrected)) t.match(warnings.join('\n'), named, what);
  t.match(warnings.join('\n'), `0 3 * * * root ${guard} && . /etc/profile.d/xcat.sh && dumpxCATdb`, 'the line to use');
  await site.setUp('mn1');
  await site.waitActive('mn1');
});

test("the second host's plan names each edit", async (t) => {
  // This lists mn1 at once, as its timer would within a minute.
  await check(mn1);
  const { warnings, notes } = JSON.parse(await mn2.run([...site.setupCommand, '--dry-run', '--json'], limit));
  t.comment([...warnings, ...notes].join('\n'));
  for (const { what, named, moves } of edits.filter(({ id }) => id !== 'nodes-other-files'))
    t.equal(named.test(warnings.join('\n')), !moves, what);
  // The note names only the first few files. The next test looks for all of them.
  t.match(notes.join('\n'), /\/etc\/security\/limits\.conf.*check --all/);
  await site.setUp('mn2');
});

test('the second host is not ready, and check names each edit and a write on the passive node', async (t) => {
  await mn2.writeFile('/install/rocky.iso', 'sent to the wrong host\n');
  t.match(await becomes(t, mn1, 'not-ready'), /nodes\.conf.*xcatha-setup sync/s);
  const found = await check(mn1);
  const evidenceOf = (wanted: string) => found.find(({ id }) => id === wanted)?.evidence;
  const { stdout: whole } = await mn1.exec(['xcatha-setup', 'check', '--all'], limit);
  for (const { what, id, named, moves } of edits)
    t.equal(named.test((id === 'nodes-other-files' ? whole : evidenceOf(id)) ?? ''), !moves, what);
  t.match(evidenceOf('nodes-own-copy'), /^written to the local copy on mn2: \/install\/rocky\.iso( \(its report .*)?$/);
  t.notMatch(await mn1.run(['cibadmin', '--query']), /xcatha-listing/);
});

test('with the same edits on both hosts there is no warning, before and after a move', async (t) => {
  await shell(mn1, edits.flatMap(({ corrected }) => corrected ?? []).join('\n'));
  const byHand = edits.filter(({ moves }) => !moves);
  await shell(mn2, [...byHand.map(({ make, corrected }) => corrected ?? make), 'rm /install/rocky.iso'].join('\n'));
  t.same(await differences(mn1), []);
  await becomes(t, mn1, 'ready');
  await site.move('mn2');
  t.equal(await mn2.readFile('/etc/munge/munge.key'), 'secret\n');
  await becomes(t, mn2, 'ready');
  for (const node of [mn1, mn2]) t.same(await differences(node), [], node.name);
  const query = ['chronyd', '-Q', '-t', '10', '-f', '/dev/null', `server ${site.lab.vip} iburst maxsamples 1`];
  await t.resolves(site.lab.outside.run(query), 'the nodes get the time');
});
