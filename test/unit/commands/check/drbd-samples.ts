import type { CheckFacts } from '../../../../lib/commands/check/inspect';
import { parseDrbdStates } from '../../../../lib/host/storage/drbd';
import { parseDrbdOptions, readCrmHandler } from '../../../../lib/host/storage/drbd-configuration';
import { groupReplications } from '../../../../lib/inspection/facts/replication';
import { goodFacts, lossForecast, passiveFacts } from './samples';

/** A pair on manually configured DRBD, with the group on mn2. Each property overrides a default. */
export interface Pair {
  /** The local node; mn2 by default. */
  readonly on?: 'mn1';
  /** In this node's kernel: ROLE DISK CONNECTION REPLICATION PEER-DISK [SUSPENDED], or `down`. */
  readonly drbd?: string;
  /** The roles of the clone's instances, by node. */
  readonly roles?: Record<string, string>;
  /** mn2 is off, and the group runs nowhere. */
  readonly isLost?: boolean;
  readonly cib?: (text: string) => string;
  readonly mon?: (text: string) => string;
  /** The text of drbdadm dump. */
  readonly dump?: (text: string) => string;
  /** The code of the fence-peer handler. */
  readonly handler?: string;
  readonly configuration?: object;
  readonly startsAtBoot?: boolean;
  /** The text of corosync.conf. */
  readonly corosync?: string;
}

const values = (id: string, pairs: Record<string, string>) =>
  `<instance_attributes id="${id}">${Object.entries(pairs)
    .map(([name, value]) => `<nvpair id="${id}-${name}" name="${name}" value="${value}"/>`)
    .join('')}</instance_attributes>`;

const resources = `
<clone id="ms"><primitive id="p" class="ocf" provider="linbit" type="drbd">${values('p-i', { drbd_resource: 'r0' })}
  <operations><op id="m1" name="monitor" interval="9s" role="Master"/><op id="m2" name="monitor" interval="11s"/></operations></primitive></clone>
<group id="disks"><primitive id="fs" class="ocf" provider="heartbeat" type="Filesystem">
  ${values('fs-i', { directory: '/shared', device: '/dev/drbd0', fstype: 'ext4' })}</primitive></group>`;

const constraints = `
<rsc_order id="o1" first="ms" first-action="promote" then="fs" then-action="start"/>
<rsc_colocation id="c1" rsc="disks" with-rsc="ms" with-rsc-role="Master" score="INFINITY"/>
<rsc_order id="o2" first="disks" then="g-xcat"/><rsc_colocation id="c2" rsc="g-xcat" with-rsc="disks" score="INFINITY"/>`;

const safe = `resource r0 {
    disk {
        fencing          resource-and-stonith;
    }
    handlers {
        fence-peer       /usr/lib/drbd/crm-fence-peer.sh;
        unfence-peer     /usr/lib/drbd/crm-unfence-peer.sh;
    }
}`;

export const withConstraint = (constraint: string) => (text: string) =>
  text.replace('</constraints>', `${constraint}$&`);

/** What the fence-peer handler on mn2 writes. */
export const fenced = withConstraint(`<rsc_location rsc="ms" id="drbd-fence-by-handler-r0-ms">
  <rule role="Master" score="-INFINITY" id="r"><expression attribute="#uname" operation="ne" value="mn2" id="e"/></rule></rsc_location>`);

function events(words: string) {
  const [role, disk, connection, replication, peerDisk, suspended = 'no'] = words.split(' ');
  const peerRole = connection !== 'Connected' ? 'Unknown' : role === 'Primary' ? 'Secondary' : 'Primary';
  const peer = 'name:r0 peer-node-id:0 conn-name:peer';
  return words === 'down'
    ? 'exists -'
    : `exists resource name:r0 role:${role} suspended:${suspended}
exists connection ${peer} connection:${connection} role:${peerRole}
exists device name:r0 volume:0 minor:0 disk:${disk} size:1000
exists peer-device ${peer} volume:0 replication:${replication} peer-disk:${peerDisk} out-of-sync:575
exists -`;
}

const same = (text: string) => text;

export async function drbdFacts(pair: Pair = {}): Promise<CheckFacts> {
  const { on, isLost, cib = same, mon = same, dump = same } = pair;
  const { drbd = `${on ? 'Secondary' : 'Primary'} UpToDate Connected Established UpToDate` } = pair;
  const { roles = isLost ? { mn1: 'Unpromoted' } : { mn1: 'Unpromoted', mn2: 'Promoted' } } = pair;
  const instances = Object.entries(roles).map(
    ([node, role]) => `<resource id="p" role="${role}" managed="true"><node name="${node}"/></resource>`,
  );
  const lost = (text: string) =>
    text
      .replace(/(name="mn2" id="2") online="true"/, '$1 online="false"')
      .replace(/role="Started"([^>]*>)\s*<node name="mn2"[^>]*>/g, 'role="Stopped"$1');
  const facts = await (on ? passiveFacts : goodFacts)(
    {},
    {
      cib: (text) =>
        cib(
          withConstraint(constraints)(text)
            .replace('</resources>', `${resources}$&`)
            .replace('<instance_attributes id="status-1">', '$&<nvpair id="score" name="master-p" value="10000"/>'),
        ),
      mon: (text) =>
        mon((isLost ? lost(text) : text).replace('</resources>', `<clone id="ms">${instances.join('')}</clone>$&`)),
    },
  );
  if (!('known' in facts.cluster && facts.cluster.known && 'known' in facts.storage)) throw new Error('a bad sample');
  const cluster = facts.cluster.known;
  const states = drbd === 'hangs' ? { why: 'drbdsetup timed out' } : { known: parseDrbdStates(events(drbd)) };
  const options = parseDrbdOptions(dump(safe));
  const crmHandler = readCrmHandler(options['fence-peer']?.[0] ?? '', () => pair.handler ?? '');
  const usual = { options, crmHandler, missingHandlers: [], version: '8.4.11', hostname: cluster.node };
  const configuration = { known: { ...usual, ...pair.configuration } };
  const replications = groupReplications(cluster.cib, states).map((one) => ({ ...one, configuration }));
  const { corosync } = pair;
  const unmounted = { manifest: undefined, owner: undefined, records: [], ownFileSystem: 'the root file system' };
  return {
    ...facts,
    cluster: { known: { ...cluster, replications } },
    ...(corosync && { corosync, forecast: lossForecast(cluster, { corosync }) }),
    storage: { known: { ...facts.storage.known, ...(on && unmounted) } },
    drbdStartsAtBoot: { known: pair.startsAtBoot ?? false },
  };
}
