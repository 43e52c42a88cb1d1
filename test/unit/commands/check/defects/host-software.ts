import { networkdLink, resolving } from '../samples';
import type { Defect } from './edits';

const warning = (id: string, evidence: RegExp, look: Defect['look'], more: Partial<Defect> = {}): Defect => ({
  ...{ id, state: 'warning', evidence, look },
  ...more,
});

const dns = { protocol: 'udp', port: 53, service: 'named' } as const;
const conflict = () => ({ hostsConflicts: { known: [{ name: 'nas', own: '10.88.0.72', saved: '10.88.0.82' }] } });
const enforcing = () => ({ selinux: { known: { isEnforcing: true, atBoot: undefined } } });

export const hostSoftwareDefects: readonly Defect[] = [
  warning('selinux', /is enforcing/, enforcing),
  { id: 'selinux', state: 'problem', evidence: /is enforcing/, on: 'passive', look: enforcing },
  warning('selinux', /config makes/, () => ({ selinux: { known: { isEnforcing: false, atBoot: 'configuration' } } })),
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
