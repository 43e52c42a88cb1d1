import { type } from '../cluster/support/backup-steps';
import { deviceChoices, setUpOnDevice } from '../cluster/support/device-pair';
import { createCluster, prepareFencing, setUpPair } from '../cluster/support/quick-start-steps';
import type { Site, SiteChoices } from '../cluster/support/site';
import type { Bmcs, LabNode } from '../lab';

// The kinds of pair that are measured.

/** A pair on which xcatha's group runs. Only that of the quick start has BMCs. */
export interface Pair {
  readonly site: Site;
  readonly bmcs?: Bmcs;
}

/** The choices for the hosts, and what then makes a pair of them. */
export interface Recipe {
  readonly choices: SiteChoices;
  /** For a pair that runs beside another. */
  readonly labName?: string;
  setUp(site: Site): Promise<Pair>;
}

/** The best case: a short token timeout, no arbiter, and a fencing device that acts at once. */
export const labPair: Recipe = {
  choices: {},
  async setUp(site) {
    for (const node of site.lab.nodes) await site.setUp(node.name);
    return { site };
  },
};

/** The same, on a shared disk that the cluster mounts. */
export const devicePair: Recipe = {
  choices: deviceChoices,
  async setUp(site) {
    await setUpOnDevice(site);
    return { site };
  },
};

/** By the quick start's own corosync.conf and commands. fence_lab stands in for the PDU that the page advises. */
export const quickStartPair: Recipe = {
  choices: { fencedBy: 'setup', withoutCluster: true },
  async setUp(site) {
    const { lab } = site;
    await createCluster(lab);
    const bmcs = await prepareFencing(lab);
    await lab.cluster.waitQuorate();
    await setUpPair(lab);
    await type(lab.node('mn1'), 'xcatha-setup --fence all=fence_lab:pcmk_reboot_action=off');
    return { site, bmcs };
  },
};

/** When a BMC or the power switch first confirmed that a node is off, after `since`. Both are ms since 1970. */
export function confirmedOff({ site, bmcs }: Pair, node: LabNode, since: number): number | undefined {
  return bmcs?.confirmedOff(node, since) ?? site.lab.fencings().find(({ at }) => at >= since)?.at;
}
