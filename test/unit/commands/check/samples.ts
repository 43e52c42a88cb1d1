import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildModel, tuningProperties } from '../../../../lib/cluster/configuration/model';
import { render } from '../../../../lib/cluster/configuration/render';
import { allChecks, type CheckFacts, runChecks } from '../../../../lib/commands/check/inspect';
import { withAdvice } from '../../../../lib/commands/cli/check';
import type { Cluster } from '../../../../lib/inspection/facts/cluster';
import { configuredSettings } from '../../../../lib/inspection/facts/settings';
import { toolFacts } from '../../../../lib/inspection/facts/tools';
import type { NodeLoss, Simulation, SimulationResult } from '../../../../lib/inspection/placement/simulation';
import { type Cib, clusterNodes, parseCib, primitives } from '../../../../lib/pacemaker/cib';
import type { HostDescription } from '../../../../lib/readiness/description';
import type { NodeRecord } from '../../../../lib/xcat/records/node-record';
import { pairAddressing } from '../../../../lib/xcat/references/addressing';
import { sectionOf, templates, usual } from '../../cluster/sources';
import { parseSituation } from '../../crm-mon';
import { sourceTree } from '../../support';
import { comparison } from './reports';

/** The text of a recording of a real cluster (Pacemaker 2.1.5, two nodes). */
export function recorded(name: string): string {
  return readFileSync(join(sourceTree, 'test', 'unit', 'commands', 'check', 'recorded', name), 'utf8');
}

/** Changes to the recorded configuration and situation, as texts. */
export interface Edits {
  readonly cib?: (text: string) => string;
  readonly mon?: (text: string) => string;
}

const same = (text: string) => text;

/** Rendered only once, because some files ask for hundreds of samples. */
let usualXml: string | undefined;

/** Adds xcat-network as the set-up registers it, since the recorded cluster did not have it. */
function withNetwork(text: string): string {
  usualXml ??= render(buildModel(usual), 'cib', templates);
  const xml = usualXml;
  const [primitive = ''] = /<primitive id="xcat-network".*?<\/primitive>/s.exec(xml) ?? [];
  const [, told = ''] =
    /type="xcat-services">\s*(<instance_attributes id="xcat-services-.*?<\/instance_attributes>)/s.exec(xml) ?? [];
  return text
    .replace('type="xcat-services">', `type="xcat-services">${told}`)
    .replace('</resources>', `${primitive}</resources>`)
    .replace('</constraints>', `${sectionOf(xml, 'constraints')}</constraints>`);
}

/** The set-up has raised two timeouts since the recording. */
function withTimeouts(text: string): string {
  return text.replace(/(id="xcat-shareddata-(start|stop)-0s" interval="0s" timeout=)"\d+s"/g, '$1"180s"');
}

/** Adds fence-xcatha and its fencing levels, which the recorded cluster did not have. */
function withArbiter(text: string): string {
  const level = (node: string) =>
    `<fencing-level id="level-${node}" target="${node}" index="1" devices="fence-xcatha,fence-${node}"/>`;
  return text
    .replace('</resources>', '<primitive id="fence-xcatha" class="stonith" type="fence_xcatha"/></resources>')
    .replace('</constraints>', `</constraints><fencing-topology>${level('mn1')}${level('mn2')}</fencing-topology>`);
}

function withTuning(text: string): string {
  const pairs = Object.entries(tuningProperties).map(
    ([name, value]) => `<nvpair id="${name}" name="${name}" value="${value}"/>`,
  );
  return text.replace('</cluster_property_set>', `${pairs.join('')}$&`);
}

const parsedCibs = new Map<string, Cib>();

/** Most samples have the same configuration, which is read-only. */
async function parseCibOnce(text: string): Promise<Cib> {
  const cib = parsedCibs.get(text) ?? (await parseCib(text));
  parsedCibs.set(text, cib);
  return cib;
}

/** The recorded cluster in a healthy state: the group runs on mn2, the local node. */
export async function clusterOf({ cib = same, mon = same }: Edits = {}) {
  const parsed = await parseCibOnce(
    edited(withTuning(withArbiter(withNetwork(withTimeouts(recorded('cib-fenced.xml'))))), cib),
  );
  const network =
    '<resource id="xcat-network" role="Started" managed="true" failed="false"><node name="mn2"/></resource>';
  const healthy = recorded('crm_mon-degraded.xml')
    .replace(/<failures>.*<\/failures>/s, '')
    .replace('</group>', `</group>${network}`);
  const situation = await parseSituation(edited(healthy, mon));
  return { cib: parsed, node: 'mn2', clusterNodes: clusterNodes(parsed), situation, replications: [] };
}

/** A scheduler that starts everything, unless `outcome` says otherwise. test/conformance/takeover.ts has the real one. */
export function moveForecast({ cib }: Cluster, outcome: Partial<SimulationResult> = {}): Simulation {
  const started = { group: undefined, role: 'Started', nodes: [], managed: true };
  const flags = { disabled: false, failed: false, blocked: false, pending: false };
  const resources = primitives(cib).map(({ attributes: { id = '' } }) => ({ id, ...started, ...flags }));
  return { outcomeOn: () => ({ known: { missing: [], causes: [], resources, ...outcome } }) };
}

export function lossForecast(
  cluster: Cluster,
  loss: Partial<NodeLoss> = {},
  outcome: Partial<SimulationResult> = {},
): Simulation {
  const node = cluster.situation.activeNode ?? '';
  return { ...moveForecast(cluster, outcome), loss: { node, votes: undefined, corosync: '', traits: {}, ...loss } };
}

/** Applies an edit. Throws if it changes nothing, which means that the test is wrong. */
function edited(text: string, edit: (text: string) => string): string {
  const result = edit(text);
  if (edit !== same && result === text) throw new Error(`this edit changes nothing: ${edit}`);
  return result;
}

export function record(node: string, changes: Partial<NodeRecord> = {}): NodeRecord {
  return {
    node,
    set: 'set-1',
    xcatVersion: '2.19.0',
    distribution: 'debian 12',
    directory: '/shared/xcat',
    ip: '10.88.0.100',
    prefix: 24,
    nic: 'eth0',
    hostname: 'xcatmn',
    database: 'sqlite',
    attach: 'symlink',
    accounts: { users: { www: 33, ubuntu: 1000 }, groups: { www: 33 } },
    addresses: [{ nic: 'eth0', ip: node === 'mn1' ? '10.88.0.1' : '10.88.0.2', prefix: 24 }],
    ...changes,
  };
}

function description(node: string, changes: Partial<HostDescription> = {}): HostDescription {
  const { xcatVersion, distribution, accounts, addresses } = record(node);
  return { xcatVersion, distribution, accounts, addresses, linksDown: [], ...changes };
}

/** The descriptions of the pair, with changes to that of one node. */
export function descriptions(node?: string, changes: Partial<HostDescription> = {}) {
  return { known: new Map(['mn1', 'mn2'].map((name) => [name, description(name, name === node ? changes : {})])) };
}

export const resolving = { domain: 'xl.test', reachesNamed: true, loops: [] };

export const networkdLink = {
  nic: 'eth0',
  keeps: true,
  dropIn: '/run/systemd/network/10-netplan-eth0.network.d/zz-xcatha.conf',
  setting: 'KeepConfiguration=static',
};

const certificate = { names: ['xcatmn', 'xcatmn.xl.test'], expires: new Date('2046-11-20'), trusted: true };

/** The facts of the active node of a healthy pair. */
export async function goodFacts(changes: Partial<CheckFacts> = {}, edits: Edits = {}): Promise<CheckFacts> {
  const cluster = await clusterOf(edits);
  const settings = configuredSettings(cluster.cib);
  const corosync = ['mn1', 'mn2'].map((name, at) => `node {\nring0_addr: 10.88.0.${at + 1}\nname: ${name}\n}`);
  const own = { nic: 'eth0', ip: '10.88.0.2', prefix: 24, label: undefined };
  const vip = { nic: 'eth0', ip: '10.88.0.100', prefix: 24, label: 'eth0:0' };
  const good: CheckFacts = {
    now: new Date('2026-11-25'),
    role: 'active',
    cluster: { known: cluster },
    forecast: lossForecast(cluster, { corosync: changes.corosync ?? '' }),
    corosync: `nodelist {\n${corosync.join('\n')}\n}\nquorum {\ntwo_node: 1\n}\n`,
    settings,
    registered: settings,
    localSet: 'set-1',
    ownSet: { known: 'set-1' },
    copiedBack: { known: undefined },
    delegations: { why: 'the shared directory is not on NFSv4', applies: false },
    outside: { known: [] },
    missingFiles: { known: [] },
    unfinishedImages: { known: [] },
    abandonedMarkers: { known: [] },
    extraVips: { known: [] },
    atWork: undefined,
    unfinished: { known: false },
    removing: { known: false },
    storage: {
      known: {
        kind: 'directory',
        real: '/shared/xcat',
        writable: true,
        mode: 0o755,
        ownFileSystem: undefined,
        type: 'xfs',
        freeBytes: 1e12,
        freeInodes: 1e6,
        origin: undefined,
        manifest: {
          layout: 1,
          set: 'set-1',
          database: 'sqlite',
          xcatVersion: '2.19.0',
          paths: ['/install', '/etc/xcat', '/root/.xcat', '/tftpboot'],
        },
        owner: { node: 'mn2', boot: 'b', claim: 'c', state: 'held' },
        records: [record('mn1'), record('mn2')],
      },
    },
    paths: {
      known: (settings?.attachments ?? []).map((one) => ({
        ...one,
        state: 'attached',
        obstacle: undefined,
        newer: [],
        mounts: [],
        mountPoints: [],
      })),
    },
    coveredMounts: { known: [] },
    diskHolders: { known: [] },
    diskUsers: { known: [] },
    addresses: { known: [own, vip] },
    accounts: { known: { users: { www: 33 }, groups: { www: 33 } } },
    owners: { known: { from: 'mn1', users: [33], groups: [33] } },
    otherHolder: { known: undefined },
    persistent: { known: [] },
    competingMounts: { known: [] },
    resolver: { known: { servers: ['10.88.0.53'], ownNamed: [], domains: ['xl.test'] } },
    dependentNames: { known: [] },
    names: {
      known: {
        hosts: '10.88.0.100 xcatmn\n10.88.0.1 mn1.xl.test mn1\n10.88.0.2 mn2.xl.test mn2\n',
        hostname: 'xcatmn',
        lost: [],
        isFixed: false,
      },
    },
    units: { known: [{ unit: 'xcatd', enabled: false, running: true }] },
    siteUnits: { known: [] },
    starters: { known: { managed: [], site: [] } },
    services: { known: [{ name: 'xcatd', units: ['xcatd'], problem: undefined }] },
    roleServices: { known: { running: [{ name: 'named', unit: 'named' }], missing: [] } },
    time: { known: { service: 'chrony', synchronised: true } },
    room: { known: ['/run', '/tmp', '/var/lib', '/var/log'].map((path) => ({ path, freeBytes: 1e9 })) },
    tools: { known: Object.fromEntries(Object.keys(toolFacts()).map((name) => [name, true])) },
    pacemakerRelease: { known: '2.1.5' },
    missingAgents: [],
    assumptions: undefined,
    missingOfXcat: [],
    versions: { known: { xcatVersion: '2.19.0', distribution: 'debian 12' } },
    comparedVersions: { known: { xcatVersion: '2.19.0', distribution: 'debian 12' } },
    descriptions: descriptions(),
    linksDown: { known: [] },
    cfgloc: { known: { engine: 'sqlite', host: undefined, word: 'SQLite' } },
    databaseAnswer: { known: { problem: undefined, risks: [] } },
    withoutAccess: { known: [] },
    closedSchema: { known: undefined },
    databaseMisfit: { known: undefined },
    databaseFilesOutside: { known: [] },
    xcatd: { known: { engine: 'SQLite', host: undefined } },
    addressing: {
      known: pairAddressing(
        { virtual: [vip], held: [own], hosts: '', domain: 'xl.test' },
        ['mn1', 'mn2'],
        ['10.88.0.1'],
      ),
    },
    misanswered: { known: [] },
    serviceNodes: { known: [] },
    bootFiles: { known: [] },
    stuckBoots: { known: { nodes: [], backAt: 0, isRecent: false } },
    deadAddresses: { known: [] },
    tables: {
      known: {
        site: [
          { key: 'master', value: '10.88.0.100' },
          { key: 'nameservers', value: '10.88.0.100' },
          { key: 'domain', value: 'xl.test' },
        ],
        networks: [
          { netname: 'net', net: '10.88.0.0', mask: '255.255.255.0', tftpserver: '10.88.0.100', mgtifname: 'eth0:0' },
        ],
        noderes: [{ node: 'all', xcatmaster: '10.88.0.100' }],
        hosts: [{ node: 'cn1', ip: '10.88.0.11' }],
        policy: ['mn1', 'mn2', 'xcatmn'].map((name) => ({ name, rule: 'trusted' })),
      },
    },
    placement: {
      known: {
        hosts: [
          { node: 'mn2', addresses: [own] },
          { node: 'mn1', addresses: [{ ...own, ip: '10.88.0.1' }] },
        ],
        virtual: [vip],
        hostname: 'xcatmn',
        probed: 'eth0:0',
        bridges: [],
        forwards: true,
        backends: { isc: 'isc', kea: 'kea', auto: 'isc' },
      },
    },
    dhcp: { known: { unit: 'dhcpd', faults: [] } },
    certificates: {
      known: ['/etc/xcat/cert/server-cert.pem', '/etc/xcat/cert/ca.pem', '/root/.xcat/client-cred.pem'].map((file) => ({
        file,
        ...certificate,
      })),
    },
    comparison: comparison(),
    readiness: [{ node: 'mn1', state: 'ready', ageSeconds: 40, reasons: [], remarks: [] }],
    ssh: { known: { state: 'serving', addresses: ['10.88.0.100'] } },
    deadLinks: { known: [] },
    selinuxMode: { known: 'disabled' },
    hostPolicy: { why: 'SELinux is disabled', applies: false },
    sharedLabels: { why: 'SELinux is disabled', applies: false },
    networkdLinks: { known: [networkdLink] },
    hostsConflicts: { known: [] },
    resolverObstacle: { known: undefined },
    resolving: { known: resolving },
    firewalld: { known: { nic: 'eth0', zone: 'public', blocked: [], commands: [] } },
    externalDns: { known: false },
    missingKeaDdns: { known: undefined },
    packagedFiles: { known: { isDue: false, problem: undefined } },
    mariadbUpgrade: { known: undefined },
    unattended: { known: [] },
    autoRestarted: { known: [] },
    bootScript: { known: 200 },
    backupSchedule: { known: { jobs: [], usesTimer: true, isTimerActive: true, setUpAt: new Date('2026-11-24') } },
    failedBackup: { known: undefined },
    lastBackup: { known: undefined },
    unfinishedRestore: { known: undefined },
    nfs: { known: undefined },
    exportsWithoutFsid: { known: [] },
    flushing: { known: { commands: true, otherWrites: true } },
    namedVariants: { known: [] },
    fenceTraits: { known: {} },
    drbdStartsAtBoot: { known: false },
    clusterUnits: { known: [{ unit: 'pacemaker', enabled: true, running: true }] },
  };
  return { ...good, ...changes };
}

/** The facts of the same pair's passive node, mn1. */
export async function passiveFacts(changes: Partial<CheckFacts> = {}, edits: Edits = {}): Promise<CheckFacts> {
  const facts = await goodFacts({}, edits);
  const paths = 'known' in facts.paths ? facts.paths.known : [];
  const cluster = 'known' in facts.cluster ? facts.cluster.known : undefined;
  return {
    ...facts,
    role: 'passive',
    cluster: { known: cluster && { ...cluster, node: 'mn1' } },
    paths: { known: paths.map((path) => ({ ...path, state: 'detached' as const })) },
    addresses: { known: [{ nic: 'eth0', ip: '10.88.0.1', prefix: 24, label: undefined }] },
    names: {
      known: {
        ...('known' in facts.names ? facts.names.known : { hosts: '', lost: [], isFixed: false }),
        hostname: 'mn1',
      },
    },
    units: { known: [{ unit: 'xcatd', enabled: false, running: false }] },
    services: { known: [] },
    flushing: { known: undefined },
    stuckBoots: { why: 'the management node does not run here', applies: false },
    xcatd: { why: 'xcatd does not run on this node' },
    tables: { why: 'xcatd does not run on this node' },
    ...changes,
  };
}

/** The results of all checks, as they are printed. */
export function checked(facts: CheckFacts) {
  return withAdvice(runChecks(facts), facts);
}

export function checkById(id: string) {
  return allChecks.find((check) => check.id === id);
}
