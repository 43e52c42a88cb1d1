import { randomBytes } from 'node:crypto';
import { Parser } from 'xml2js';
import { corosyncConf } from './corosync';
import type { LabNode } from './node';
import { waitUntil } from './processes';

/** The lab's cluster as its nodes see it. */
export interface Cluster {
  /** Waits until a live node sees quorum, a DC, and these nodes online (by default all). */
  waitQuorate(options?: { nodes?: readonly string[]; timeoutMs?: number; signal?: AbortSignal }): Promise<void>;
  /** What a live node's crm_mon says now; `undefined` while no node's cluster answers. */
  status(): Promise<ClusterStatus | undefined>;
  /** The node on which a resource is started and not failed, if it is on exactly one. */
  activeNode(resource: string): Promise<string | undefined>;
  /** Waits until a resource is started on one node, or on the given one, and returns the node's name. */
  waitActive(resource: string, options?: { node?: string; timeoutMs?: number }): Promise<string>;
  /**
   * Merges a `<configuration>` (the CIB's XML) into the cluster's in one step: objects with an id known are changed, others
   * are added. Throws what cibadmin complains of.
   */
  load(configuration: string): Promise<void>;
}

/** What crm_mon says of the cluster. */
export interface ClusterStatus {
  readonly quorate: boolean;
  readonly coordinator: string | undefined;
  readonly nodes: readonly { name: string; online: boolean; unclean: boolean; standby: boolean; pending: boolean }[];
  /** Primitives, those in groups and clones too. */
  readonly resources: readonly {
    id: string;
    role: string;
    /** An operation under way, such as `Starting`; empty when there is none. */
    pending: string;
    active: boolean;
    failed: boolean;
    nodes: readonly string[];
  }[];
}

// By default, two nodes that start together wait 20 s for an existing DC.
// With the default load-threshold, Pacemaker runs one action at a time on a busy machine. That hides the races of a site's faster hosts.
const startingCib = `<cib validate-with="pacemaker-3.0" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-dc-deadtime" name="dc-deadtime" value="2s"/>
        <nvpair id="cib-bootstrap-options-load-threshold" name="load-threshold" value="1000%"/>
      </cluster_property_set>
    </crm_config>
    <nodes/><resources/><constraints/>
  </configuration>
  <status/>
</cib>
`;

/** Keeps `systemctl enable` and `disable` from running update-rc.d, which reloads systemd several times for each unit. */
export const withoutInitScripts = { env: { SYSTEMCTL_SKIP_SYSV: '1' } };

/**
 * Writes corosync's and pacemaker's configuration into nodes and starts both; from then on they start at boot. `address` is that
 * of the node with an index, on corosync's network.
 */
export async function startCluster(nodes: readonly LabNode[], address: (index: number) => string): Promise<void> {
  const names = nodes.map((node) => node.name);
  const corosync = corosyncConf(names, address);
  const cib = '/var/lib/pacemaker/cib/cib.xml';
  const key = randomBytes(128).toString('hex');
  await Promise.all(
    nodes.map(async (node) => {
      await node.writeFile('/etc/corosync/corosync.conf', corosync);
      // Every cluster that pcs or crmsh creates has one. The lab saves corosync the work of using it.
      await node.writeFile('/etc/corosync/authkey', key, 0o400);
      await node.writeFile(cib, startingCib, 0o600);
      await node.run(['chown', 'hacluster:haclient', cib]);
      await node.run(['systemctl', '--quiet', 'enable', 'corosync', 'pacemaker'], withoutInitScripts);
      await node.run(['systemctl', 'start', 'corosync', 'pacemaker']);
    }),
  );
}

/** The cluster that these nodes form. */
export function clusterOf(nodes: readonly LabNode[]): Cluster {
  async function ask(argv: readonly string[]): Promise<string | undefined> {
    for (const node of nodes.filter((candidate) => candidate.hasPower())) {
      const result = await node.exec(argv, { timeoutMs: 10_000 }).catch(() => undefined);
      if (result?.code === 0) return result.stdout;
    }
    return undefined;
  }

  async function status(): Promise<ClusterStatus | undefined> {
    const xml = await ask(['crm_mon', '--output-as=xml', '--inactive']);
    return xml === undefined ? undefined : parseStatus(xml);
  }

  async function activeNode(resource: string): Promise<string | undefined> {
    const found = (await status())?.resources.filter(
      ({ id, active, role, pending, failed }) =>
        id === resource && active && role === 'Started' && pending !== 'Starting' && !failed,
    );
    const on = found?.flatMap((entry) => entry.nodes) ?? [];
    return on.length === 1 ? on[0] : undefined;
  }

  return {
    status,
    activeNode,
    async waitQuorate({ nodes: names = nodes.map((node) => node.name), timeoutMs = 240_000, signal } = {}) {
      const reached = async () => {
        const now = await status();
        const online = now?.nodes
          .filter((node) => node.online && !node.pending && !node.unclean)
          .map((node) => node.name);
        return now?.quorate === true && now.coordinator !== undefined && names.every((name) => online?.includes(name));
      };
      await waitUntil(reached, timeoutMs, `a partition with quorum has ${names.join(' and ')} online`, signal);
    },
    async waitActive(resource, { node, timeoutMs = 240_000 } = {}) {
      let on = '';
      const reached = async () => {
        on = (await activeNode(resource)) ?? '';
        return on !== '' && (node === undefined || on === node);
      };
      await waitUntil(reached, timeoutMs, `${resource} is started${node === undefined ? '' : ` on ${node}`}`);
      return on;
    },
    async load(configuration) {
      const node = nodes.find((candidate) => candidate.hasPower());
      if (node === undefined) throw new Error('no node has power');
      // With cibadmin, because the distributions have different cluster shells.
      const merge = ['cibadmin', '--modify', '--allow-create', '--scope', 'configuration', '--xml-pipe'];
      await node.run(merge, { input: configuration });
    },
  };
}

interface Element {
  readonly $?: Readonly<Record<string, string>>;
  readonly [child: string]: unknown;
}

/** Reads crm_mon's XML. */
export async function parseStatus(xml: string): Promise<ClusterStatus> {
  const document = (await new Parser({ explicitRoot: false }).parseStringPromise(xml)) as Element;
  const dc = elements(elements(document, 'summary')[0], 'current_dc')[0]?.$ ?? {};
  const yes = (element: Element, name: string) => element.$?.[name] === 'true';
  return {
    quorate: dc.with_quorum === 'true',
    coordinator: dc.name,
    nodes: elements(elements(document, 'nodes')[0], 'node').map((node) => ({
      name: node.$?.name ?? '',
      online: yes(node, 'online'),
      unclean: yes(node, 'unclean'),
      standby: yes(node, 'standby'),
      pending: yes(node, 'pending'),
    })),
    resources: allResources(elements(document, 'resources')[0]).map((resource) => ({
      id: resource.$?.id ?? '',
      role: resource.$?.role ?? '',
      pending: resource.$?.pending ?? '',
      active: yes(resource, 'active'),
      failed: yes(resource, 'failed'),
      nodes: elements(resource, 'node').map((node) => node.$?.name ?? ''),
    })),
  };
}

function allResources(parent: Element | undefined): Element[] {
  const nested = [...elements(parent, 'group'), ...elements(parent, 'clone'), ...elements(parent, 'bundle')];
  return [...elements(parent, 'resource'), ...nested.flatMap(allResources)];
}

function elements(parent: Element | undefined, name: string): Element[] {
  const found = parent?.[name];
  return Array.isArray(found) ? (found as Element[]) : [];
}
