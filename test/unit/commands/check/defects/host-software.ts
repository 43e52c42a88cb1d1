import { networkdLink, resolving } from '../samples';
import type { Defect } from './edits';

const warning = (id: string, evidence: RegExp, look: Defect['look'], more: Partial<Defect> = {}): Defect => ({
  ...{ id, state: 'warning', evidence, look },
  ...more,
});

const dns = { protocol: 'udp', port: 53, service: 'named' } as const;
const conflict = () => ({ hostsConflicts: { known: [{ name: 'nas', own: '10.88.0.72', saved: '10.88.0.82' }] } });
const selinux =
  (mode: string, host = {}, shared = {}) =>
  () => ({
    selinuxMode: { known: mode },
    hostPolicy: { known: { hasModule: true, hasEquivalence: true, mislabelled: [], ...host } },
    sharedLabels: { known: { areHeld: true, mislabelled: [], ...shared } },
  });
const selinuxProblem = (evidence: RegExp, look: Defect['look'], more: Partial<Defect> = {}) =>
  warning('selinux', evidence, look, { state: 'problem', ...more });

export const hostSoftwareDefects: readonly Defect[] = [
  selinuxProblem(/is enforcing, and the policy lacks .* module/, selinux('enforcing', { hasModule: false })),
  selinuxProblem(/at boot, .* equivalence/, selinux('enforcing at boot', { hasEquivalence: false }), { on: 'passive' }),
  selinuxProblem(/wrong on \/usr\/lib\/xcatha/, selinux('enforcing', { mislabelled: ['/usr/lib/xcatha'] })),
  selinuxProblem(/wrong on \/shared\/install/, selinux('enforcing', {}, { mislabelled: ['/shared/install'] })),
  selinuxProblem(/cannot hold SELinux labels/, selinux('enforcing', {}, { areHeld: false })),
  warning('selinux', /is permissive, and the policy lacks/, selinux('permissive', { hasModule: false })),
  warning('vip-kept', /eth0 has no Keep/, () => ({ networkdLinks: { known: [{ ...networkdLink, keeps: false }] } })),
  warning('names-resolver', /by netconfig/, () => ({ resolverObstacle: { known: { keeper: 'netconfig' } } }), {
    on: 'passive',
  }),
  warning('names-resolver', /a\.conf sets rc-manager/, () => ({ resolverObstacle: { known: { override: 'a.conf' } } })),
  warning('names-resolver', /externaldns/, () => ({ externalDns: { known: true } })),
  warning('names-conflicts', /nas is 10\.88\.0\.72 here, but was 10\.88\.0\.82 before/, conflict),
  warning('names-conflicts', /nas is 10\.88\.0\.72 here, but 10\.88\.0\.82 on the/, conflict, { on: 'passive' }),
  warning('names-resolution', /forwards to 127\.0\.0\.53, which leads back/, () => ({
    resolving: { known: { ...resolving, loops: ['127.0.0.53'] } },
  })),
  warning('names-resolution', /answers for xl\.test from 10\.88\.0\.100/, () => ({
    resolving: { known: { ...resolving, reachesNamed: false } },
  })),
  warning('services-firewall', /^firewalld blocks udp port 53 \(named\) in the zone public of eth0$/, () => ({
    firewalld: { known: { nic: 'eth0', zone: 'public', blocked: [dns], commands: ['firewall-cmd --reload'] } },
  })),
  warning('dhcp-ddns', /makedhcp -n fails/, () => ({ missingKeaDdns: { known: 'kea-dhcp-ddns-server' } })),
  warning('upgrade-files', /^no space$/, () => ({
    packagedFiles: {
      known: { isDue: true, problem: { severity: 'warning', evidence: 'no space', remedy: 'free some' } },
    },
  })),
  warning(
    'upgrade-database',
    /MariaDB 11\.8, .* 10\.11/,
    ({ settings }) => ({
      settings: settings && { ...settings, database: 'mariadb' },
      mariadbUpgrade: { known: { server: '11.8', data: '10.11', command: 'mariadb-upgrade' } },
    }),
    { also: ['database-cfgloc', 'xcatd-answers', 'data-set', 'nodes-agree'] },
  ),
];
