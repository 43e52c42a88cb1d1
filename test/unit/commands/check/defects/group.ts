import { record } from '../samples';
import { constraint, type Defect, filesystem, inCib, inMon, meta, storage, swapped } from './edits';

const onDevice = (id: string, type: string, device: string) =>
  `<primitive id="${id}" class="ocf" type="${type}"><instance_attributes id="${id}-i">
  <nvpair id="${id}-d" name="device" value="${device}"/></instance_attributes></primitive>`;

/** fs-xcat has been given another device than xcat-disk below it. */
function withOtherDevice(device: string) {
  const resources = onDevice('fs-xcat', 'Filesystem', device) + onDevice('xcat-disk', 'xcat-shareddata', '/dev/sdb');
  const constraints = `<rsc_order id="disk-o" first="xcat-disk" then="fs-xcat"/>
    <rsc_colocation id="disk-c" rsc="fs-xcat" with-rsc="xcat-disk" score="INFINITY"/>`;
  return {
    cib: (text: string) => text.replace('</resources>', `${resources}$&`).replace('</constraints>', `${constraints}$&`),
  };
}

const networkResource = /<primitive id="xcat-network".*?<\/primitive>/s;

export const groupDefects: readonly Defect[] = [
  { id: 'group-order', state: 'problem', evidence: /xcat-db, xcat-vip/, edits: { cib: swapped } },
  {
    id: 'group-network',
    state: 'warning',
    evidence: /xcat-services runs them/,
    edits: { cib: (text) => text.replace(networkResource, '').replace(/<nvpair [^>]*name="except"[^>]*>/, '') },
  },
  {
    id: 'group-network',
    state: 'problem',
    evidence: /lacks xcat-network, so DNS, DHCP/,
    edits: inCib(networkResource, ''),
  },
  {
    id: 'group-order',
    state: 'problem',
    evidence: /lacks xcat-db, so xCAT does not work/,
    advice: /xcatha-setup$/,
    edits: inCib(/<primitive id="xcat-db".*?<\/primitive>/s, ''),
  },
  {
    id: 'group-network',
    state: 'problem',
    evidence: /no colocation of xcat-network and xcat-shareddata/,
    edits: inCib(/<rsc_colocation id="xcat-network[^>]*>/, ''),
  },
  {
    id: 'group-network',
    state: 'problem',
    evidence: /xcat-services and xcat-network both run named, dhcpd/,
    edits: inCib('name="except" value="network"', 'name="except" value=""'),
  },
  {
    id: 'group-parameters',
    state: 'problem',
    evidence: /xcat-db postgresql/,
    edits: inCib(
      'type="xcat-db">',
      'type="xcat-db"><instance_attributes id="y"><nvpair id="z" name="database" value="postgresql"/></instance_attributes>',
    ),
  },
  {
    id: 'group-timeouts',
    state: 'warning',
    evidence: /xcat-services start has 60s, advised 1800s/,
    edits: inCib('interval="0s" timeout="1800s"', 'interval="0s" timeout="60s"'),
  },
  {
    id: 'group-timeouts',
    state: 'warning',
    evidence: /^xcat-services stop has 300s, advised 360s$/,
    edits: inCib('name="stall_timeout" value="120s"', 'name="stall_timeout" value="5m"'),
  },
  {
    id: 'group-timeouts',
    state: 'warning',
    evidence: /xcat-vip has no monitor of depth 10/,
    edits: inCib('value="10" id="xcat-vip-monitor', 'value="0" id="xcat-vip-monitor'),
  },
  {
    id: 'group-storage',
    state: 'problem',
    evidence: /no order and no colocation of g-xcat and fs/,
    edits: inCib('</resources>', filesystem),
  },
  {
    id: 'group-storage',
    state: 'problem',
    evidence: /no order and no colocation of g-xcat and drbd/,
    look: storage({ records: [record('mn1', { after: 'drbd:promoted' }), record('mn2')] }),
  },
  {
    id: 'group-device',
    state: 'problem',
    evidence: /fs has device=LABEL=xcat, which the Filesystem agent cannot mount/,
    edits: inCib(
      '</resources>',
      filesystem.replace('<nvpair', '<nvpair id="fs-v" name="device" value="LABEL=xcat"/><nvpair'),
    ),
    also: ['group-storage'],
  },
  {
    id: 'group-disk',
    state: 'warning',
    evidence: /no resource xcat-disk/,
    edits: inCib('</resources>', `${onDevice('fs-xcat', 'Filesystem', '/dev/sdb')}</resources>`),
    look: storage({
      records: ['mn1', 'mn2'].map((node) => record(node, { filesystem: { device: '/dev/sdb', type: 'xfs' } })),
    }),
  },
  {
    id: 'group-disk',
    state: 'warning',
    evidence: /the cluster has no resource xcat-disk/,
    edits: {
      cib: (text) =>
        text
          .replace('</resources>', `${onDevice('store', 'Filesystem', '/dev/sdb')}$&`)
          .replace('</constraints>', '<rsc_order id="g-xcat-after-storage" first="store" then="g-xcat"/>$&'),
    },
  },
  {
    id: 'group-disk',
    state: 'warning',
    evidence: /fs mounts the plain disk .dev.sdb inside the group site/,
    edits: {
      cib: (text) =>
        text
          .replace(
            '</resources>',
            `<group id="site">${filesystem.replace('<nvpair', '<nvpair id="fs-v" name="device" value="/dev/sdb"/><nvpair').replace('</resources>', '')}</group>$&`,
          )
          .replace('</constraints>', '<rsc_order id="g-xcat-after-storage" first="site" then="g-xcat"/>$&'),
    },
    also: ['group-storage'],
  },
  {
    id: 'group-disk',
    state: 'problem',
    evidence: /no order and no colocation of fs-xcat and xcat-disk/,
    edits: inCib(
      '</resources>',
      `${onDevice('fs-xcat', 'Filesystem', '/dev/sdb')}${onDevice('xcat-disk', 'xcat-shareddata', '/dev/sdb')}</resources>`,
    ),
    also: ['group-timeouts'],
  },
  {
    id: 'group-disk',
    state: 'problem',
    evidence: /xcat-disk has device=.dev.sdb/,
    edits: withOtherDevice('/dev/sdc'),
    also: ['group-timeouts'],
  },
  {
    id: 'group-disk',
    state: 'warning',
    evidence: /which is no disk/,
    edits: withOtherDevice('filer:/xcat'),
    also: ['group-timeouts'],
  },
  {
    id: 'group-nodes',
    state: 'problem',
    evidence: /mn3/,
    edits: inCib('</nodes>', '<node id="3" uname="mn3"/></nodes>'),
    also: ['cluster-nodes', 'fencing-devices', 'nodes-resolve'],
  },
  {
    id: 'group-nodes',
    state: 'problem',
    evidence: /may run on q3/,
    advice: /; run xcatha-setup on this node again: it bans/,
    look: storage({ records: ['mn1', 'mn2'].map((node) => record(node, { nodes: ['mn1', 'mn2'] })) }),
    edits: inCib('</nodes>', '<node id="3" uname="q3"/></nodes>'),
    also: ['cluster-nodes', 'fencing-devices', 'nodes-resolve'],
  },
  {
    id: 'group-nodes',
    state: 'problem',
    evidence: /mn2 by noway/,
    edits: constraint('<rsc_location id="noway" rsc="g-xcat" node="mn2" score="-INFINITY"/>'),
  },
  {
    id: 'group-constraints',
    state: 'warning',
    evidence: /cli-ban-g-xcat-on-mn1/,
    edits: constraint('<rsc_location id="cli-ban-g-xcat-on-mn1" rsc="g-xcat" node="mn1" score="-INFINITY"/>'),
  },
  {
    id: 'group-constraints',
    state: 'warning',
    evidence: /cli-prefer-g-xcat/,
    edits: constraint('<rsc_location id="cli-prefer-g-xcat" rsc="g-xcat" node="mn1" score="INFINITY"/>'),
  },
  {
    id: 'cluster-in-charge',
    state: 'problem',
    evidence: /g-xcat has been stopped/,
    edits: meta('target-role', 'Stopped'),
  },
  {
    id: 'cluster-in-charge',
    state: 'warning',
    evidence: /unmanaged, .*: xcat-vip$/,
    edits: inMon(/(id="xcat-vip"[^>]*managed=)"true"/, '$1"false"'),
  },
  {
    id: 'group-started',
    state: 'problem',
    evidence: /xcat-vip Stopped/,
    edits: inMon(/(id="xcat-vip"[^>]*role=)"Started"/, '$1"Stopped"'),
  },
  // That the paths are not attached is then no fault of its own.
  {
    id: 'group-started',
    state: 'problem',
    evidence: /xcat-shareddata Stopped/,
    edits: inMon(/(id="xcat-shareddata"[^>]*role=)"Started"/, '$1"Stopped"'),
    look: ({ paths }) => ({
      paths: { known: ('known' in paths ? paths.known : []).map((one) => ({ ...one, state: 'detached' as const })) },
    }),
  },
];
