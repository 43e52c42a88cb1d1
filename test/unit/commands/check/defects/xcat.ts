import { type Defect, site, tables } from './edits';

export const xcatDefects: readonly Defect[] = [
  { id: 'xcatd-answers', state: 'problem', evidence: /hangs/, look: () => ({ xcatd: { why: 'xcatd hangs' } }) },
  {
    id: 'xcatd-answers',
    state: 'problem',
    evidence: /works on Pg/,
    look: () => ({ xcatd: { known: { engine: 'Pg', host: undefined } } }),
  },
  {
    id: 'tables-address',
    state: 'problem',
    evidence: /master is 10\.88\.0\.1, expected/,
    look: site({ master: '10.88.0.1' }),
  },
  {
    id: 'tables-address',
    state: 'problem',
    evidence: /xcatmn, which is not an IPv4 address/,
    look: site({ master: 'xcatmn' }),
  },
  {
    id: 'tables-address',
    state: 'problem',
    evidence: /nameservers is 10\.88\.0\.1/,
    look: site({ nameservers: '10.88.0.1' }),
  },
  { id: 'tables-address', state: 'problem', evidence: /eth0:0/, look: site({ dhcpinterfaces: 'eth0:0' }) },
  {
    id: 'tables-address',
    state: 'warning',
    evidence: /^site\.dnsupdaters names mn1 but not mn2$/,
    look: site({ dnsupdaters: '10.88.0.1' }),
  },
  {
    id: 'xcatd-answers',
    state: 'warning',
    evidence: /flow control requests to 10\.88\.0\.100 from another/,
    look: () => ({ misanswered: { known: ['10.88.0.100'] } }),
  },
  {
    id: 'service-nodes',
    state: 'warning',
    evidence: /^sn2: no answer$/,
    look: () => ({
      serviceNodes: {
        known: [
          { name: 'sn1', fault: undefined },
          { name: 'sn2', fault: 'no answer' },
        ],
      },
    }),
  },
  {
    id: 'service-nodes',
    state: 'warning',
    evidence: /^networks net: tftpserver is 10\.88\.0\.100, so service nodes/,
    look: tables({
      nodelist: [{ node: 'sn1' }, { node: 'cn1' }],
      hosts: [{ node: 'cn1', ip: '10.88.0.11' }],
      noderes: [{ node: 'cn1', servicenode: 'sn1' }],
      servicenode: [{ node: 'sn1', dhcpserver: '1', tftpserver: '1' }],
    }),
  },
  {
    id: 'boots-finished',
    state: 'warning',
    evidence: /^1 node has not advanced/,
    look: () => ({
      stuckBoots: {
        known: { nodes: [{ name: 'cn1', status: 'powering-on', mayBeWorking: false }], backAt: 0, isRecent: false },
      },
    }),
  },
  { id: 'site-domain', state: 'warning', evidence: /not set/, look: site({ domain: '' }) },
  {
    id: 'site-domain',
    state: 'warning',
    evidence: /is not set/,
    look: (good) => {
      const rows = good.tables.known.site.map((row) => (row.key === 'domain' ? { ...row, disable: '1' } : row));
      return tables({ site: rows })(good);
    },
  },
  {
    id: 'tables-address',
    state: 'problem',
    evidence: /tftpserver is 10\.88\.0\.2/,
    look: tables({ networks: [{ netname: 'net', net: '10.88.0.0', mask: '255.255.255.0', tftpserver: '10.88.0.2' }] }),
  },
  {
    id: 'tables-address',
    state: 'warning',
    evidence: /dhcpserver is 10\.88\.0\.1,/,
    look: tables({
      networks: [{ netname: 'net', net: '10.88.0.0', mask: '/24', tftpserver: '10.88.0.100', dhcpserver: '10.88.0.1' }],
    }),
  },
  {
    id: 'tables-address',
    state: 'warning',
    evidence: /cn1: xcatmaster is 10\.88\.0\.1,/,
    look: tables({ noderes: [{ node: 'cn1', xcatmaster: '10.88.0.1' }] }),
  },
  {
    id: 'tables-address',
    state: 'warning',
    evidence: /^nodehm cn1: conserver is mn1, expected empty /,
    look: tables({ nodehm: [{ node: 'cn1', conserver: 'mn1' }] }),
  },
  {
    id: 'tables-address',
    state: 'warning',
    evidence: /^nodehm cn1: conserver is 10\.88\.0\.100, expected empty .*rcons asks for root's password/,
    look: tables({ nodehm: [{ node: 'cn1', conserver: '10.88.0.100' }] }),
  },
  {
    id: 'tables-address',
    state: 'warning',
    evidence: /noderes gpu: xcatmaster is empty/,
    look: tables({
      nodelist: [{ node: 'cn1', groups: 'gpu' }],
      noderes: [
        { node: 'all', xcatmaster: '10.88.0.100' },
        { node: 'cn1', netboot: 'pxe' },
      ],
    }),
  },
  {
    id: 'boot-files',
    state: 'warning',
    evidence: /pxelinux\.cfg\/cn1/,
    look: () => ({ bootFiles: { known: ['/tftpboot/pxelinux.cfg/cn1'] } }),
  },
  {
    id: 'boot-files',
    state: 'warning',
    evidence: /noderes\.netboot.*: uki \(cn2\)$/,
    look: tables({
      noderes: [
        { node: 'cn1', netboot: 'ipxe' },
        { node: 'cn2', netboot: 'uki' },
        { node: 'cn3', netboot: 'old', disable: '1' },
        { node: 'all', xcatmaster: '10.88.0.100' },
      ],
    }),
  },
  {
    id: 'dead-addresses',
    state: 'warning',
    evidence: /^no host has 10\.89\.0\.100, which is named by \/etc\/dhcp\/dhcpd\.conf$/,
    look: () => ({ deadAddresses: { known: [{ ip: '10.89.0.100', namedBy: ['/etc/dhcp/dhcpd.conf'] }] } }),
  },
  {
    id: 'policy-trust',
    state: 'warning',
    evidence: /mn1/,
    look: tables({ policy: ['mn2', 'xcatmn'].map((name) => ({ name, rule: 'trusted' })) }),
  },
];
