import { descriptions, record } from '../samples';
import { constraint, type Defect, names, provisioning, site, storage, tables } from './edits';

/** The other node's interface has another name. */
const renamed = descriptions('mn1', { addresses: [{ nic: 'ens3', ip: '10.88.0.1', prefix: 24 }] });

const blocked = {
  id: 'standby-firewall',
  severity: 'problem',
  evidence: 'the firewall blocks udp port 53',
  remedy: 'open it',
} as const;

export const nodesDefects: readonly Defect[] = [
  {
    id: 'nodes-ready',
    state: 'warning',
    evidence: /^mn1 is not ready \(tested 40 s ago\): the firewall blocks udp port 53$/,
    look: () => ({ readiness: [{ node: 'mn1', state: 'not-ready', ageSeconds: 40, reasons: [blocked], remarks: [] }] }),
  },
  {
    id: 'group-nodes',
    state: 'warning',
    evidence: /set up: mn2/,
    look: storage({ records: [record('mn2')] }),
    edits: constraint('<rsc_location id="g-xcat-not-on-mn1" rsc="g-xcat" node="mn1" score="-INFINITY"/>'),
  },
  {
    id: 'nodes-agree',
    state: 'warning',
    evidence: /mn1: hostname xcat-mn, the group has xcatmn/,
    look: storage({ records: [record('mn1', { hostname: 'xcat-mn' }), record('mn2')] }),
  },
  {
    id: 'nodes-agree',
    state: 'problem',
    evidence: /mn1 was set up for set-0/,
    look: storage({ records: [record('mn1', { set: 'set-0' }), record('mn2')] }),
  },
  {
    id: 'nodes-versions',
    state: 'problem',
    evidence: /mn1 has xCAT 2\.18\.0, this node 2\.19\.0/,
    look: () => ({ descriptions: descriptions('mn1', { xcatVersion: '2.18.0' }) }),
  },
  {
    id: 'nodes-versions',
    state: 'warning',
    evidence: /mn1 had xCAT 2\.18\.0 at its last set-up, this node has 2\.19\.0/,
    advice: /reports that once it is online/,
    look: (good) => ({
      ...storage({ records: [record('mn1', { xcatVersion: '2.18.0' }), record('mn2')] })(good),
      descriptions: { known: new Map() },
    }),
  },
  {
    id: 'nodes-versions',
    state: 'problem',
    evidence: /mn1 has xCAT 2\.19\.0, this node 2\.20\.0/,
    look: () => ({ comparedVersions: { known: { xcatVersion: '2.20.0' } } }),
  },
  {
    id: 'nodes-versions',
    state: 'problem',
    evidence: /mn1 has the distribution debian 11, this node debian 12/,
    look: () => ({ descriptions: descriptions('mn1', { distribution: 'debian 11' }) }),
  },
  {
    id: 'nodes-versions',
    state: 'problem',
    evidence: /mn1 has the database server 15, this node 17/,
    look: () => ({
      descriptions: descriptions('mn1', { databaseVersion: '15' }),
      comparedVersions: { known: { xcatVersion: '2.19.0', distribution: 'debian 12', databaseVersion: '17' } },
    }),
  },
  {
    id: 'nodes-subnet',
    state: 'problem',
    evidence: /192\.0\.2\.2\/24/,
    advice: /^give it an address there$/,
    on: 'passive',
    look: () => ({ addresses: { known: [{ nic: 'eth0', ip: '192.0.2.2', prefix: 24, label: undefined }] } }),
  },
  {
    id: 'nodes-subnet',
    state: 'problem',
    evidence: /^the network of 10\.88\.0\.100 is on enp7s0np1, but the cluster expects it on eth0$/,
    advice: /^run xcatha-setup on this node/,
    on: 'passive',
    look: () => ({ addresses: { known: [{ nic: 'enp7s0np1', ip: '10.88.0.2', prefix: 24, label: undefined }] } }),
  },
  {
    id: 'nodes-subnet',
    state: 'problem',
    evidence: /^no interface has an address in the network of 10\.88\.0\.100$/,
    advice: /if its interface is no longer called eth0, then run xcatha-setup/,
    on: 'passive',
    look: () => ({ addresses: { known: [{ nic: 'eno1', ip: '192.0.2.2', prefix: 24, label: undefined }] } }),
  },
  {
    id: 'nodes-resolve',
    state: 'warning',
    evidence: /no mn1/,
    look: names({ hosts: '10.88.0.100 xcatmn\n10.88.0.2 mn2 # mn1\n' }),
  },
  {
    id: 'nodes-accounts',
    state: 'warning',
    evidence: /^user 33, who owns files there, is www on mn1 and nobody on mn2 \(www is 48 there\)$/,
    look: () => ({ accounts: { known: { users: { www: 48 }, groups: { www: 33 } } } }),
  },
  {
    id: 'nodes-interfaces',
    state: 'problem',
    evidence: /^site\.dhcpinterfaces names eth0, which has no address on mn1$/,
    look: (good) => ({ ...site({ dhcpinterfaces: 'eth0' })(good), descriptions: renamed }),
  },
  {
    id: 'nodes-interfaces',
    state: 'warning',
    evidence: /^networks\.mgtifname names eth0, which has no address on mn1$/,
    look: (good) => ({
      ...tables({ networks: [{ netname: 'n', mgtifname: 'eth0' }] })(good),
      descriptions: renamed,
    }),
  },
  {
    id: 'nodes-interfaces',
    state: 'warning',
    evidence: /^networks\.mgtifname is eth0 for net: xcatprobe/,
    look: provisioning({ mgtifname: 'eth0' }),
  },
  {
    id: 'nodes-interfaces',
    state: 'warning',
    evidence: /^site\.dhcpinterfaces is mn2\|eth0: makedhcp -n would miss/,
    look: site({ dhcpinterfaces: 'mn2|eth0' }),
  },
  {
    id: 'nodes-interfaces',
    state: 'warning',
    evidence: /^site\.dnsinterfaces is mn1\|eth0: makedns -n would not/,
    look: site({ dnsinterfaces: 'mn1|eth0' }),
  },
];
