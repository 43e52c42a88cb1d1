import { type Defect, names } from './edits';

export const namesDefects: readonly Defect[] = [
  {
    id: 'names-resolution',
    state: 'problem',
    evidence: /10\.88\.0\.99/,
    look: names({ hosts: '10.88.0.99 xcatmn\n10.88.0.1 mn1\n10.88.0.2 mn2\n' }),
  },
  {
    id: 'names-resolution',
    state: 'warning',
    evidence: /no xcatmn/,
    on: 'passive',
    look: names({ hosts: '10.88.0.1 mn1\n10.88.0.2 mn2\n' }),
  },
  {
    id: 'names-resolution',
    state: 'warning',
    evidence: /resolv\.conf/,
    look: names({ lost: ['/etc/resolv.conf has lost nameserver 10.88.0.100'] }),
  },
  {
    id: 'names-takeover',
    state: 'warning',
    evidence: /mn1-bmc in fence-mn1 is known only to the management node/,
    advice: /crm_resource --resource fence-mn1 --set-parameter ip --parameter-value 10\.88\.0\.201$/,
    look: () => ({
      dependentNames: {
        known: [{ name: 'mn1-bmc', place: 'fence-mn1', parameter: 'ip', device: 'fence-mn1', address: '10.88.0.201' }],
      },
    }),
  },
  {
    id: 'names-takeover',
    state: 'problem',
    evidence: /qnetd in \/etc\/corosync\/corosync.conf cannot be resolved/,
    on: 'passive',
    look: () => ({
      dependentNames: { known: [{ name: 'qnetd', place: '/etc/corosync/corosync.conf', address: undefined }] },
    }),
  },
  {
    id: 'names-server',
    state: 'warning',
    evidence: /no name server but its own named, at 10\.88\.0\.2/,
    look: () => ({ resolver: { known: { servers: ['10.88.0.2'], ownNamed: ['10.88.0.2'], domains: [] } } }),
  },
  { id: 'hostname', state: 'warning', evidence: /mn2, expected xcatmn/, look: names({ hostname: 'mn2' }) },
  {
    id: 'hostname',
    state: 'warning',
    evidence: /has the virtual host name/,
    on: 'passive',
    look: names({ hostname: 'xcatmn' }),
  },
  {
    id: 'database-cfgloc',
    state: 'problem',
    evidence: /says Pg, the group sqlite/,
    look: () => ({ cfgloc: { known: { engine: 'postgresql', host: '10.88.0.100', word: 'Pg' } } }),
  },
];
