import type { LabNode } from '../../lab';
import { waitFor } from '../../lab/processes';
import type { Site } from './site';

/** What one check of `xcatha-setup check` found. */
export interface Finding {
  readonly id: string;
  readonly state: string;
  readonly evidence: string;
  readonly advice: string;
}

/** Everything that `xcatha-setup check` finds on a node. */
export async function check(node: LabNode): Promise<Finding[]> {
  const { stdout, stderr } = await node.exec(['xcatha-setup', 'check', '--json'], { timeoutMs: 120_000 });
  if (stderr !== '') throw new Error(stderr);
  if (stdout === '') throw new Error(`check has printed nothing on ${node.name}`);
  return JSON.parse(stdout) as Finding[];
}

/** The findings whose state is problem or unknown. Repeats a check that only ran out of time, as on a slow guest. */
export async function problemsOf(node: LabNode): Promise<string[]> {
  const isLate = ({ state, evidence }: Finding) =>
    state === 'unknown' && /xcatd has not answered in|timed out/.test(evidence);
  const found = await waitFor(
    async () => (await check(node)).filter(({ state }) => state === 'problem' || state === 'unknown'),
    (findings) => findings.length === 0 || !findings.every(isLate),
    'a check gets all its answers in time',
    600_000,
  );
  return found.map(({ id, evidence }) => `${id}: ${evidence}`);
}

/** Starts the time service. A container cannot set the clock, so a stand-in for timedatectl says that it is synchronised. */
export async function pretendClockIsSynchronised(site: Site, node: LabNode): Promise<void> {
  await node.writeFile('/usr/local/bin/timedatectl', '#!/bin/sh\necho yes\n', 0o755);
  await node.run(['systemctl', '--quiet', 'enable', '--now', site.names.ntp]);
}
