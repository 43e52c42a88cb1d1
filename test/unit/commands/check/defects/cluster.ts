import { valueOrSkip } from '../../../../../lib/inspection/fact';
import { type Defect, inCib, inMon } from './edits';

export const clusterDefects: readonly Defect[] = [
  {
    id: 'cluster-addresses',
    state: 'warning',
    evidence: /^leased by DHCP: 10\.88\.0\.2 on eth0$/,
    look: ({ addresses }) => {
      const [own, ...others] = valueOrSkip(addresses);
      const ofSite = { nic: 'eth9', ip: '192.0.2.7', prefix: 24, label: undefined, isLeased: true } as const;
      return { addresses: { known: [{ ...own, isLeased: true }, ...others, ofSite] } };
    },
  },
  {
    id: 'cluster-release',
    state: 'problem',
    evidence: /this node has Pacemaker 2\.0\.4, which is older than 2\.0\.5/,
    look: () => ({ pacemakerRelease: { known: '2.0.4' } }),
  },
  {
    id: 'cluster-release',
    state: 'warning',
    evidence: /DC has Pacemaker 2\.0\.5, which is older than 2\.1\.0/,
    edits: inMon(/ version="2\.1\.5-/, ' version="2.0.5-'),
  },
  {
    id: 'cluster-at-boot',
    state: 'warning',
    evidence: /pacemaker/,
    look: () => ({ clusterUnits: { known: [{ unit: 'pacemaker', enabled: false, running: true }] } }),
  },
  {
    id: 'cluster-survivor',
    state: 'problem',
    evidence: /the other one has no quorum/,
    look: ({ corosync }) => ({ corosync: corosync?.replace('two_node: 1', '') }),
  },
  {
    id: 'cluster-survivor',
    state: 'problem',
    evidence: /corosync-qdevice does not run/,
    look: () => ({ clusterUnits: { known: [{ unit: 'corosync-qdevice', enabled: true, running: false }] } }),
  },
  {
    id: 'cluster-node-names',
    state: 'problem',
    evidence: /10\.88\.0\.2/,
    look: ({ corosync }) => ({ corosync: corosync?.replace('name: mn2', '') }),
  },
  {
    id: 'cluster-links',
    state: 'warning',
    evidence: /link 1 to mn2 \(10\.89\.0\.2\) is down/,
    look: () => ({ deadLinks: { known: [{ node: 'mn2', link: 1, address: '10.89.0.2' }] } }),
  },
  {
    id: 'cluster-in-charge',
    state: 'problem',
    evidence: /no quorum/,
    edits: inCib('have-quorum="1"', 'have-quorum="0"'),
  },
  {
    id: 'cluster-nodes',
    state: 'warning',
    evidence: /mn1 is not online/,
    edits: inMon('name="mn1" id="1" online="true"', 'name="mn1" id="1" online="false"'),
  },
  {
    id: 'cluster-nodes',
    state: 'problem',
    evidence: /mn1 has failed/,
    edits: inMon('unclean="false"', 'unclean="true"'),
  },
  {
    id: 'cluster-nodes',
    state: 'warning',
    evidence: /mn1 is in standby/,
    edits: inMon('standby="false"', 'standby="true"'),
  },
  {
    id: 'cluster-in-charge',
    state: 'warning',
    evidence: /maintenance mode/,
    edits: inMon('maintenance-mode="false"', 'maintenance-mode="true"'),
  },
  {
    id: 'cluster-nodes',
    state: 'warning',
    evidence: /mn1 is in maintenance/,
    edits: inMon('maintenance="false"', 'maintenance="true"'),
  },
];
