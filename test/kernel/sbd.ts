import { readFileSync } from 'node:fs';
import type { Test } from 'tap';
import { check } from '../cluster/findings';
import type { Site } from '../cluster/site';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';

/**
 * Has the cluster fence a running node through SBD's disk (`fencedBy: 'sbd'`). The node loses its page cache and is left without power,
 * as after `powerCut()`. Returns when the cluster has confirmed the fencing.
 */
export async function fenceBySbd(t: Test, site: Site, target: LabNode): Promise<void> {
  const survivor = site.other(target);
  const findings = (await check(survivor)).filter(({ id }) => id.startsWith('fencing-'));
  t.same([...new Set(findings.map(({ state }) => state))], ['ok'], 'check accepts the fencing that --sbd registered', {
    findings,
  });

  const boots = () => readFileSync(target.consoleLog, 'utf8').split('Linux version').length;
  const before = boots();
  await survivor.run(['crm_attribute', '--type=status', `--node=${target.name}`, '--name=terminate', '--update=true']);
  await waitUntil(() => boots() > before, 120_000, `${target.name} resets itself`);
  // Otherwise it would be back before SBD's msgwait has passed.
  await target.powerCut();

  const history = async () =>
    (await survivor.exec(['stonith_admin', `--history=${target.name}`, '--output-as=xml'])).stdout;
  await waitUntil(async () => /status="(success|failed)"/.test(await history()), 120_000, 'the fencing ends');
  t.notMatch(await history(), /status="failed"/, 'the first attempt at fencing succeeded');
}
