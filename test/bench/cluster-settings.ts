import { setTimeout as sleep } from 'node:timers/promises';
import type { Site } from '../cluster/support/site';
import { waitIdle } from './idle';

// Changes the settings of a running cluster, so that one pair serves for all series.

/** Pacemaker's controller compares the load with `load-threshold` only this often. */
const throttleIntervalMs = 30_000;

const tuningNames = ['load-threshold', 'transition-delay', 'stonith-max-attempts'];

type Properties = ReadonlyMap<string, string>;

/** The values that `--tune-cluster` has set. @throws Error when one is missing. */
export async function readTuning(site: Site): Promise<Properties> {
  const read = async (name: string) => [name, (await property(site, name, '--query', '--quiet')).trim()] as const;
  return new Map(await Promise.all(tuningNames.map(read)));
}

/** Sets or deletes these properties, and waits until Pacemaker acts on them. */
export async function setTuning(site: Site, tuning: Properties, tuned: boolean): Promise<void> {
  for (const [name, value] of tuning) await property(site, name, tuned ? `--update=${value}` : '--delete');
  await sleep(throttleIntervalMs);
}

function property({ lab }: Site, name: string, ...options: string[]): Promise<string> {
  return lab.node('mn1').run(['crm_attribute', '--type=crm_config', `--name=${name}`, ...options]);
}

/** Leaves the fencing levels as a site without xcatha would have them: each node's BMC, and then the PDU. */
export async function removeArbiter(site: Site): Promise<void> {
  for (const path of ['//fencing-level', '//primitive[@type="fence_xcatha"]']) {
    await site.lab.node('mn1').run(['cibadmin', '--delete-all', '--force', '--xpath', path]);
  }
  const levels = site.lab.nodes.flatMap(({ name }) =>
    [`fence-${name}`, 'fence-all'].map(
      (device, index) =>
        `<fencing-level id="stock-${name}-${index}" target="${name}" index="${index + 1}" devices="${device}"/>`,
    ),
  );
  await site.lab.cluster.load(`<configuration><fencing-topology>${levels.join('')}</fencing-topology></configuration>`);
  await waitIdle(site);
}
