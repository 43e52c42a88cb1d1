import type { UnitActivators } from '../../../../../lib/host/programs/unit-activators';
import { valueOrSkip } from '../../../../../lib/inspection/fact';
import type { ActivatorFacts } from '../../../../../lib/inspection/facts/units';
import { type Defect, provisioning, tables } from './edits';

const unitId = 'xcat-unit-slurmctld';
const unitOrder = `<rsc_order id="o" first="xcat-services" then="${unitId}"/>`;
const unitColocation = `<rsc_colocation id="c" score="INFINITY" rsc="${unitId}" with-rsc="xcat-vip"/>`;
const unitFailure = `<failures><failure op_key="${unitId}_start_0" node="mn1" exitstatus="error" exitcode="1" task="start"/></failures>`;

/** A web server that answers with `status` for the boot script. `problem` is what its monitor has found. */
function webServer(status: number, problem?: string) {
  return { services: { known: [{ name: 'http', units: ['apache2'], problem }] }, bootScript: { known: status } };
}

/** A pair with slurmctld as a unit of the site. */
function withUnit(local: object, { role = 'Started', constraints = unitOrder + unitColocation, failures = '' } = {}) {
  const unit = { name: 'slurmctld', realName: 'slurmctld', installed: true, enabled: false, running: false, ...local };
  return {
    id: 'site-units',
    look: () => ({ siteUnits: { known: [unit] } }),
    edits: {
      cib: (cib: string) =>
        cib
          .replace('</resources>', `<primitive id="${unitId}" class="systemd" type="slurmctld"/></resources>`)
          .replace('</constraints>', `${constraints}</constraints>`),
      mon: (mon: string) =>
        mon.replace('</resources>', `<resource id="${unitId}" role="${role}" managed="true"/></resources>${failures}`),
    },
  };
}

/** Facts in which something other than the cluster can start a unit. */
function startedBy(kind: keyof ActivatorFacts, name: string, found: Partial<UnitActivators>) {
  const none = { enabled: [], links: [], isEnabledScript: false, sockets: [], activeTriggers: [], others: [] };
  return { starters: { known: { managed: [], site: [], [kind]: [{ name, ...none, ...found }] } } };
}

function withStarters(found: Partial<UnitActivators>) {
  const defect = withUnit({});
  return { ...defect, look: () => ({ ...defect.look(), ...startedBy('site', 'slurmctld', found) }) };
}

export const servicesDefects: readonly Defect[] = [
  {
    id: 'services-at-boot',
    state: 'problem',
    evidence: /xcatd/,
    look: () => ({ units: { known: [{ unit: 'xcatd', enabled: true, running: true }] } }),
  },
  {
    id: 'services-at-boot',
    state: 'problem',
    evidence: /^mariadb can be started outside the cluster by mariadb.socket$/,
    look: () => startedBy('managed', 'mariadb', { sockets: ['mariadb.socket'] }),
  },
  {
    id: 'services-running',
    state: 'problem',
    evidence: /named/,
    on: 'passive',
    look: () => ({ units: { known: [{ unit: 'named', enabled: false, running: true }] } }),
  },
  {
    id: 'services-running',
    state: 'problem',
    evidence: /no process/,
    look: () => ({
      services: { known: [{ name: 'named', units: ['named'], problem: 'named: unit named has no process' }] },
    }),
  },
  {
    id: 'services-running',
    state: 'problem',
    evidence: /^the web server answers with status 403 for \/install\/postscripts\/xcatdsklspost$/,
    advice: /see the check selinux/,
    look: () => ({ ...webServer(403), selinuxMode: { known: 'enforcing' } }),
  },
  { id: 'services-running', state: 'warning', evidence: /status 403/, advice: /admit/, look: () => webServer(403) },
  { id: 'services-running', state: 'warning', evidence: /status 404/, look: () => webServer(404) },
  {
    id: 'services-running',
    state: 'problem',
    evidence: /^http may not read \/install$/,
    look: () => webServer(403, 'http may not read /install'),
  },
  {
    id: 'services-installed',
    state: 'problem',
    evidence: /package bind9? \(service named\)/,
    on: 'passive',
    look: () => {
      const named = [{ name: 'named', unit: 'named' }] as const;
      return { roleServices: { known: { running: named, missing: named } } };
    },
  },
  { ...withUnit({ installed: false }), state: 'problem', evidence: /^slurmctld is not installed/, on: 'passive' },
  { ...withUnit({ enabled: true }), state: 'problem', evidence: /^slurmctld is enabled at boot$/ },
  { ...withUnit({ running: true }), state: 'problem', evidence: /^slurmctld runs outside/, on: 'passive' },
  { ...withStarters({ sockets: ['jobs.socket'] }), state: 'problem', evidence: /^slurmctld can be .* by jobs.socket$/ },
  { ...withStarters({ others: ['jobs.timer'] }), state: 'problem', evidence: /by jobs.timer$/ },
  { ...withStarters({ isEnabledScript: true }), state: 'problem', evidence: /by its runlevel links$/ },
  {
    ...withStarters({ activeTriggers: ['jobs.socket'] }),
    state: 'problem',
    evidence: /by jobs.socket$/,
    on: 'passive',
  },
  { ...withUnit({}, { constraints: unitOrder }), state: 'problem', evidence: /^no colocation of xcat-unit-slurmctld/ },
  // The order of releases up to 0.7.0 counts too.
  {
    ...withUnit({}, { constraints: unitOrder.replace('xcat-services', 'g-xcat') }),
    state: 'problem',
    evidence: /^no colocation of xcat-unit-slurmctld/,
  },
  { ...withUnit({}, { constraints: unitColocation }), state: 'problem', evidence: /^no order of xcat-unit-slurmctld/ },
  {
    ...withUnit({}, { role: 'Stopped', failures: unitFailure }),
    state: 'problem',
    evidence: /does not run on mn\d: start of/,
  },
  { ...withUnit({}, { failures: unitFailure }), state: 'warning', evidence: /^start of xcat-unit-slurmctld on mn1/ },
  {
    id: 'dhcp-addresses',
    state: 'warning',
    evidence: /^dhcpd\.conf names 10\.88\.0\.2/,
    look: () => ({ dhcp: { known: { unit: 'dhcpd', faults: ['dhcpd.conf names 10.88.0.2 instead of 10.88.0.100'] } } }),
  },
  {
    id: 'dhcp-addresses',
    state: 'warning',
    evidence: /^network net has gateway=<xcatmaster>/,
    look: provisioning({ gateway: '<xcatmaster>' }),
  },
  {
    id: 'dhcp-addresses',
    state: 'warning',
    evidence: /^network bmc has a dynamic range and no virtual address, so its clients are sent to 10\.89\.0\.2$/,
    look: (good) => {
      const bmc = { netname: 'bmc', net: '10.89.0.0', mask: '255.255.255.0', dynamicrange: '10.89.0.200-10.89.0.220' };
      const placement = valueOrSkip(good.placement);
      const addresses = [...(placement?.hosts[0].addresses ?? []), { nic: 'eth1', ip: '10.89.0.2', prefix: 24 }];
      return {
        ...tables({ networks: [...valueOrSkip(good.tables).networks, bmc] })(good),
        placement: { known: placement && { ...placement, hosts: [{ node: 'mn2', addresses }] } },
      };
    },
  },
  {
    id: 'services-flush',
    state: 'warning',
    evidence: /^xcatd has not loaded/,
    look: () => ({ flushing: { known: { commands: false, otherWrites: true } } }),
  },
  {
    id: 'services-flush',
    state: 'warning',
    evidence: /^xcatha-flush.service does not run/,
    look: () => ({ flushing: { known: { commands: true, otherWrites: false } } }),
  },
  {
    id: 'services-named',
    state: 'problem',
    evidence: /^named-chroot is not supported/,
    on: 'passive',
    look: () => ({ namedVariants: { known: ['named-chroot'] } }),
  },
  {
    id: 'exports-fsid',
    state: 'warning',
    evidence: /\/install/,
    look: ({ storage }) => ({
      exportsWithoutFsid: { known: ['/install'] },
      storage: 'known' in storage ? { known: { ...storage.known, type: 'gfs2' } } : storage,
    }),
  },
  withNfs(/^without xcatha-clients/, { isTracked: false }),
  withNfs(/^without nft/, { missing: ['nft'] }),
  withNfs(/^without nfsdcld/, { missing: ['nfsdcld'] }),
  withNfs(/^this host also exports \/home:/, { own: ['/home'] }),
  withNfs(/^with attach=symlink/, {}, 'symlink'),
  {
    ...withNfs(/^the shared directory is itself on NFS/, {}, 'bind', 'nfs4'),
    also: ['storage-type'],
  },
  { ...withNfs(/^this passive node's exports name \/install,/, {}), on: 'passive' },
];

/** A pair that exports /install. */
function withNfs(evidence: RegExp, facts: object, attach: 'bind' | 'symlink' = 'bind', type = 'ext4'): Defect {
  return {
    id: 'exports-failover',
    state: 'warning',
    evidence,
    look: ({ settings, storage }) => ({
      nfs: { known: { shared: ['/install'], own: [], missing: [], isTracked: true, ...facts } },
      roleServices: { known: { running: [{ name: 'nfs', unit: 'nfs-server' }], missing: [] } },
      settings: settings && { ...settings, attach },
      storage: { known: { ...valueOrSkip(storage), type } },
    }),
  };
}
