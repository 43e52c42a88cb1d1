import { commandAfterBackup, type Remedy } from '../../findings/remedy';

/** What makedns and makedhcp replace. Each distribution has only some of these paths. */
const dnsPaths = '/etc/named.conf /etc/bind /var/named /var/lib/bind';
const dhcpPaths = '/etc/dhcpd.conf /etc/dhcp /etc/kea';

/** How to complete a change of site.domain, after which named lacks the zone. */
export function newDomainAdvice(host: string): Remedy {
  const existing = `$(ls -d ${dnsPaths} 2>/dev/null) $(ls -d ${dhcpPaths} 2>/dev/null)`;
  return [
    'only if you have changed site.domain on purpose, correct it on both nodes in the lines of /etc/hosts that makehosts does not write; then save the configuration of DNS and DHCP in /root and make it anew, without what was added by hand',
    {
      ...commandAfterBackup(`/etc/hosts ${existing}`, 'makehosts && makedns -n && makedhcp -n && makedhcp -a'),
      host,
    },
  ];
}
