import type { Finding } from '../finding';

/** The first release with each feature that the agents rely on, oldest first. */
const features = [
  {
    since: '2.0.5',
    severity: 'problem',
    effect: 'it takes a "degraded" result (190) for a failure, and would restart or move a working management node',
  },
  {
    since: '2.1.0',
    severity: 'warning',
    effect: 'it has no reload-agent action, so changing a reloadable parameter restarts the resource and all after it',
  },
] as const;

/**
 * Judges the release on this node and that of the Designated Controller, which differ while a cluster is upgraded: the oldest node is
 * elected DC. Either may be unknown, and may have a build suffix, as in 2.0.4-6.el8. Undefined where both are recent enough.
 */
export function releaseFinding(here: string | undefined, ofDc: string | undefined): Finding | undefined {
  const places = [
    ['this node', here],
    ["the cluster's DC", ofDc],
  ] as const;
  for (const { since, severity, effect } of features) {
    for (const [place, version] of places) {
      const release = /^\d+\.\d+\.\d+/.exec(version ?? '')?.[0];
      if (release === undefined || release.localeCompare(since, 'en', { numeric: true }) >= 0) continue;
      const evidence = `${place} has Pacemaker ${release}, which is older than ${since}; ${effect}`;
      return { severity, evidence, remedy: 'upgrade Pacemaker to 2.1.0 or later on all nodes' };
    }
  }
  return undefined;
}
