import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Test } from 'tap';
import type { LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';
import { makePackage } from '../../packaging/made';
import { type Release, releasePackage } from '../../packaging/releases';
import { Site, type SiteChoices } from '../support/site';

export const limitMs = 300_000;

/** A site that has the package of a release installed, and is not yet set up. */
export async function siteWithRelease(t: Test, name: string, release: Release, choices: SiteChoices): Promise<Site> {
  const packages = {
    old: readFileSync(await releasePackage(release)),
    new: readFileSync(await makePackage('deb', 'bun')),
  };
  const site = await Site.fresh(name, (line) => t.comment(line), { ...choices, tuned: false, withoutXcatha: true });
  for (const [age, bytes] of Object.entries(packages))
    writeFileSync(join(site.lab.sharedDirectory, `${age}.deb`), bytes);
  for (const node of site.lab.nodes) await install(node, 'old');
  return site;
}

/** Installs the package of the release, or that of this source tree. */
export async function install(node: LabNode, age: 'old' | 'new'): Promise<void> {
  // dpkg skips a package whose version is not higher than the installed one.
  const command = ['dpkg', '--install', '--skip-same-version', '--refuse-downgrade', `/shared/${age}.deb`];
  const output = await node.run(command, { timeoutMs: limitMs });
  if (!output.includes('Setting up xcatha')) throw new Error(`dpkg has skipped the ${age} package`);
}

export async function resourceIds(node: LabNode): Promise<string[]> {
  return (await node.run(['crm_resource', '--list-raw'])).trim().split('\n').sort();
}

/** A text that changes whenever xcatd, DNS or the database restarts. */
export function invocations(site: Site, node: LabNode): Promise<string> {
  const units = ['xcatd', site.names.named, ...(site.engine.server ? [site.engine.server.unit] : [])];
  return node.run(['systemctl', 'show', '--property=Id,InvocationID', ...units]);
}

export async function idle(node: LabNode): Promise<void> {
  const isIdle = async () => (await node.exec(['crm_resource', '--wait', '--timeout=60s'])).code === 0;
  await waitUntil(isIdle, limitMs, 'the cluster is idle');
}
