import type { Test } from 'tap';
import { Campaign } from '../../campaign/campaign';
import { waitUntil } from '../../lab/processes';
import { Observer } from '../clients/observer';
import type { Site } from '../support/site';

// Tests that `make campaign` would detect a broken invariant, and runs the first faults of one fixed seed.

/** The observer detects each part of the management node that is active on both nodes. */
export async function seeConflicts(t: Test, site: Site): Promise<void> {
  const passive = site.other(await site.waitActive());
  const observer = Observer.watch(site);
  const sees = async (part: 'holders' | 'attached' | 'writing', begin: string, end: string) => {
    const since = observer.now();
    await passive.run(['sh', '-ec', begin]);
    await waitUntil(() => observer.conflicts(since).length > 0, 120_000, `both are among ${part}`);
    await passive.run(['sh', '-ec', end]);
    t.match(observer.conflicts(since)[0], { [part]: ['mn1', 'mn2'] }, part);
  };
  const file = `${site.directory}/opened`;
  const writes = `sleep 600 >>${file} 2>/dev/null & echo $! >/run/writer`;
  await sees('holders', `ip address add ${site.lab.vip}/32 dev lo`, `ip address delete ${site.lab.vip}/32 dev lo`);
  await sees('attached', `mount --bind ${site.directory}/install /install`, 'umount /install');
  const link = `mv /install /own; ln -s ${site.directory}/install /install`;
  await sees('attached', link, 'rm /install; mv /own /install');
  await sees('writing', writes, `kill $(cat /run/writer); rm ${file}`);
  await observer.end();
}

export async function haveFencingRefused(t: Test, site: Site): Promise<void> {
  const [active, passive] = [await site.waitActive(), site.other(await site.waitActive())];
  site.lab.setFencing('refuse');
  const answer = await active.exec(['fence_lab', '-o', 'off', '-n', passive.name]);
  site.lab.setFencing('work');
  t.match(answer, { code: 22, stdout: /refused/ });
  t.ok(passive.hasPower());
  t.same(site.lab.fencings(), []);
}

export async function testRandomFaults(t: Test, site: Site): Promise<void> {
  const seed = '2331';
  t.comment(`reproduce with make campaign SEED=${seed}`);
  const campaign = await Campaign.begin(site);
  for (let number = 1; number <= 6; number++) {
    const { result, log } = await campaign.suffer(seed, number);
    const { kind, what, broken } = result;
    t.same(broken, [], `ONLY=${number}, ${kind} (${what})`, { log: broken.length > 0 ? log.slice(-20_000) : '' });
  }
  await campaign.end();
}
