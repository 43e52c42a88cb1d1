import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import type { Finding } from '../cluster/support/check-results';
import { guestDisks, type LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { sourceTree } from '../unit/support';
import { blankPair, drbdStateOn, setUpReplicated, waitPeer, waitReplicated } from './drbd-pair';
import { assertConfined, refusalsOfData } from './support';

// A pair on DRBD with MariaDB and a replication network: the faults of docs/guide/drbd.md, with that page's own commands, then a power cut.

const limit = { timeoutMs: 300_000 };

/** The blocks of commands in a section of the guide. */
function guideCommands(heading: string): string[] {
  const page = readFileSync(join(sourceTree, 'docs/guide/drbd.md'), 'utf8');
  const section = page.split('\n## ').find((text) => text.startsWith(heading)) ?? '';
  return section.match(/(^ {4}.*\n)+/gm) ?? [];
}

async function status(node: LabNode) {
  const { code, stdout } = await node.exec(['xcatha-setup', 'status', '--json'], limit);
  const report = JSON.parse(stdout);
  return { ...report, code, notes: report.notes.join('\n') };
}

/** Repeats `check` if a program was too slow for a check of DRBD, as happens on a guest's single processor. */
async function checksNotPassed(node: LabNode): Promise<Finding[]> {
  const isLate = ({ id, state, evidence }: Finding) =>
    id.startsWith('drbd-') && state === 'unknown' && evidence.includes('timed out');
  let results: Finding[] = [];
  const isAnsweredInTime = async () => {
    results = JSON.parse((await node.exec(['xcatha-setup', 'check', '--json'], limit)).stdout);
    return !results.some(isLate);
  };
  await waitUntil(isAnsweredInTime, 2 * limit.timeoutMs, 'the checks of DRBD end in time');
  return results.filter(({ state }) => state !== 'ok' && state !== 'skipped');
}

/** On a slow guest, the load of `check` itself can keep the database and xcatd from answering in time. */
function isSlowAnswer({ id, evidence }: Finding): boolean {
  return id.endsWith('-answers') && /no answer within|has not answered in/.test(evidence);
}

async function isStandAlone(node: LabNode): Promise<boolean> {
  return (await drbdStateOn(node))?.peers[0]?.connection === 'StandAlone';
}

test('a pair on DRBD recovers from power cuts, a broken link, a split brain and a disk replacement', async (t) => {
  const site = await blankPair(t, 'drbd-mariadb', { engine: 'mariadb', secondNetwork: true, dataDiskMb: 512 });
  let active = await setUpReplicated(site);

  await t.test('both nodes report a pair that is in sync', async (t) => {
    await waitUntil(async () => (await status(active)).notes === '', limit.timeoutMs, 'the pair can fail over');
    for (const node of site.lab.nodes) {
      t.match(await status(node), { replication: [{ inSync: true }], mountedElsewhere: node !== active, notes: /^$/ });
      const found = await checksNotPassed(node);
      t.comment(found.map((result) => JSON.stringify(result)).join('\n'));
      t.same(
        found.filter((one) => (one.state === 'problem' && !isSlowAnswer(one)) || one.id.startsWith('drbd-')),
        [],
      );
    }
  });

  await t.test('with the replication cut, both nodes say "cannot fail over", and a move is refused', async (t) => {
    const passive = site.other(active);
    await site.defineComputeNode(active, 'cn2', 12);
    await passive.cutNetwork('second');
    await waitPeer(active, 'disk', 'Outdated');
    await waitPeer(passive, 'connection', 'Connecting');
    for (const node of site.lab.nodes) {
      t.match(await status(node), { code: 1, notes: /cannot fail over: DRBD xcat is disconnected/ });
    }
    t.match(await passive.exec(['xcatha-failover', '--activate'], limit), { code: 2, stderr: /is disconnected/ });
    await site.defineComputeNode(active, 'cn3', 13);
    t.strictSame(await refusalsOfData(site.lab), []);
  });

  await t.test('after a power cut the outdated node does not start, and says why', async (t) => {
    const survivor = site.other(active);
    const fencings = site.lab.fencings().length;
    await active.powerCut();
    await waitUntil(async () => site.lab.fencings().length > fencings, limit.timeoutMs, 'the lost node is fenced');
    await survivor.run(['crm_resource', '--cleanup'], limit);
    await survivor.run(['systemctl', 'start', 'xcatha-retry.service'], limit);
    await survivor.run(['crm_resource', '--wait'], limit);
    t.equal((await drbdStateOn(survivor))?.role, 'Secondary');
    t.match(await status(survivor), { code: 2, state: 'stopped', notes: /must not start on mn\d: .* was fenced/ });
    t.comment((await survivor.exec(['xcatha-setup', 'status'], limit)).stdout);
  });

  await t.test("the guide's commands start the surviving node from its outdated copy", async (t) => {
    const survivor = site.other(active);
    // The guide's longer case: DRBD knows that the copy is old.
    await survivor.run(['drbdadm', 'outdate', 'xcat']);
    const score = [
      'crm_attribute',
      '--query',
      '--lifetime',
      'reboot',
      '--node',
      survivor.name,
      '--name',
      'master-drbd-xcat',
    ];
    await waitUntil(async () => (await survivor.exec(score)).code !== 0, limit.timeoutMs, 'the score is withdrawn');
    const [unban, promote, accept] = guideCommands('An outdated survivor');
    await survivor.run(['sh', '-ec', `${unban}${promote}`], limit);
    // The survivor knows that its copy is older only if a monitor has raised the generation since the cut.
    const isDecided = async () =>
      /\[older-data\]|xcat-shareddata\s.*Started/.test(await survivor.run(['crm_mon', '-1']));
    await waitUntil(isDecided, limit.timeoutMs, 'the copy is served or refused');
    t.comment(await survivor.run(['sh', '-ec', `${accept}`], limit));
    active = await site.waitActive(survivor.name);
    t.match(await site.xcat(active, 'nodels'), /^cn1\ncn2\n?$/);
  });

  await t.test("the other node rejoins in split brain, and the guide's commands resolve that", async (t) => {
    const victim = site.other(active);
    await active.restoreNetwork('second');
    await victim.boot();
    await site.lab.cluster.waitQuorate();
    await waitUntil(async () => (await drbdStateOn(victim)) !== undefined, limit.timeoutMs, 'DRBD is up');
    // DRBD's agent connects again when it is notified of the start. After that, one node or both stay StandAlone.
    await victim.run(['crm_resource', '--wait'], limit);
    const hasGivenUp = async () => (await isStandAlone(active)) || (await isStandAlone(victim));
    await waitUntil(hasGivenUp, limit.timeoutMs, 'DRBD detects the split brain');
    for (const node of site.lab.nodes) {
      const notes = (await isStandAlone(node))
        ? /cannot fail over: .*as after a split brain/
        : /cannot fail over: .*see "Split brain"/;
      t.match(await status(node), { code: 1, activeNode: active.name, notes });
    }
    // Guests do not load modules on demand.
    await victim.run(['modprobe', 'loop']);
    const [mount, discard, connect] = guideCommands('Split brain');
    t.match(await victim.run(['sh', '-ec', `${mount} ls /mnt; umount /mnt`], limit), /^install$/m);
    await victim.run(['sh', '-c', `${discard}`], limit);
    if (await isStandAlone(active)) await active.run(['sh', '-c', `${connect}`], limit);
    await waitReplicated(active);
    t.match(await site.xcat(active, 'nodels'), /^cn1\ncn2\n?$/);
  });

  await t.test('the set-up takes a new disk into the pair', async (t) => {
    const passive = site.other(active);
    await passive.run(['drbdadm', 'detach', 'xcat']);
    t.match(await status(active), { code: 1, notes: /cannot fail over: DRBD xcat has no disk/ });
    await passive.run(['wipefs', '--all', guestDisks.data]);
    await active.run(['drbdadm', 'pause-sync', 'xcat']);
    await site.setUp(passive.name);
    t.match(await status(passive), { code: 1, notes: /cannot fail over: .* synchronising to mn\d, \d+% done, paused/ });
    await active.run(['drbdadm', 'resume-sync', 'xcat']);
    await waitReplicated(active);
    await waitUntil(async () => (await status(active)).notes === '', limit.timeoutMs, 'the pair can fail over');
  });

  await t.test('a power cut loses no acknowledged write', async (t) => {
    const former = active;
    await site.defineComputeNode(former, 'cn4', 14);
    await former.powerCut();
    const refusals = await refusalsOfData(site.lab);
    active = await site.waitActive(site.other(former).name);
    t.match(await site.xcat(active, 'nodels'), /^cn4$/m);
    t.strictSame(await refusalsOfData(site.lab), refusals, 'the takeover was not refused');
  });

  await assertConfined(t, site.lab);
});
