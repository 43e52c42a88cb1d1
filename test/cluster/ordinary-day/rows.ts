import { image } from '../sites/diskless-image';
import type { Offer } from './offers';

/** A command or a mistake of an administrator. The scripts run in bash, with the functions of `preamble`. */
export interface Row {
  readonly command: string;
  /** Returns the site to its previous state. */
  readonly repair?: string;
  /** The command fails on a single host. */
  readonly fails?: boolean;
  /** What a single host no longer serves until the repair. */
  readonly breaks?: readonly Offer[];
  /** What may or may not answer in time until the repair. */
  readonly delays?: readonly Offer[];
  /** What `xcatha-setup status` says until the repair. */
  readonly reported?: RegExp;
  /** The active node loses power before the repair. */
  readonly powerCut?: boolean;
  /** The fault is the host's own, so the pair fails over and serves everything. */
  readonly failsOver?: boolean;
  /** The stand-in lacks the command or ignores the setting, or the row takes too long for CI. */
  readonly needsRealXcat?: boolean;
}

export const preamble = `exec 2>&1; . /etc/profile.d/xcat.sh; mkdir -p /shared/saved; cd /shared/saved; set -e
save() { cp --dereference "$@" .; }
restore() { for file; do cat "$(basename "$file")" >"$file"; done; }`;

const dhcpdConf = '/etc/dhcp/dhcpd.conf';
const namedConf = '/etc/bind/named.conf';
const restoreDhcp = `restore ${dhcpdConf}; systemctl restart isc-dhcp-server`;
const restoreDns = `restore ${namedConf}; systemctl restart named`;

/** From xCAT's admin guide and FAQ. */
const commands: Readonly<Record<string, Row>> = {
  'add-node': {
    command: `mkdef cn7 groups=all ip=10.88.0.17 mac=52:54:00:00:00:17 arch=x86_64 netboot=pxe
      makehosts cn7; makedns cn7; makedhcp cn7; nodeset cn7 osimage=${image.name}`,
    repair: 'makedhcp -d cn7; makehosts -d cn7; rmdef cn7',
  },
  'add-network': {
    command: 'mkdef -t network -o annex net=10.90.0.0 mask=255.255.255.0',
    repair: 'rmdef -t network -o annex',
  },
  makeconservercf: { command: 'makeconservercf' },
  'restore-table': { command: 'tabdump site >site.csv; tabrestore site.csv' },
  'restart-xcatd': { command: 'systemctl restart xcatd' },
  'reload-servers': { command: 'systemctl daemon-reload; systemctl reload named apache2' },
  restartxcatd: { command: 'restartxcatd', needsRealXcat: true },
  rescanplugins: { command: 'rescanplugins; tabprune auditlog -a', needsRealXcat: true },
  makeknownhosts: { command: 'makeknownhosts cn1', needsRealXcat: true },
  'debug-mode': {
    command: 'chdef -t site xcatdebugmode=2',
    repair: 'chdef -t site xcatdebugmode=',
    needsRealXcat: true,
  },
  'ssh-zone': { command: 'mkzone annex', repair: 'rmzone annex', needsRealXcat: true },
  'add-self': {
    command: 'xcatconfig -m; makehosts',
    repair: 'rmdef __mgmtnode; chdef mn1 groups=management ip=10.88.0.1',
    needsRealXcat: true,
  },
  'dynamic-nameserver': {
    command: 'tabdump site >site.csv; chdef -t site "nameservers=<xcatmaster>"; makedns cn1',
    repair: 'tabrestore site.csv',
  },
  'new-certificates': { command: 'xcatconfig -c' },
  'new-dhcp': { command: `save ${dhcpdConf}; makedhcp -n; makedhcp -a`, repair: restoreDhcp, breaks: ['own host'] },
  'web-port': {
    command: `save /etc/apache2/ports.conf; chdef -t site httpport=8080
      sed -i 's/^Listen 80$/Listen 8080/' /etc/apache2/ports.conf; systemctl restart apache2`,
    repair: 'chdef -t site httpport=80; restore /etc/apache2/ports.conf; systemctl restart apache2',
    breaks: ['http'],
  },
  'install-port': {
    command: 'chdef -t site xcatiport=3012; systemctl restart xcatd',
    repair: 'chdef -t site xcatiport=3002; systemctl restart xcatd',
  },
  'stop-xcatd': {
    command: 'systemctl stop xcatd',
    repair: 'systemctl start xcatd',
    breaks: ['xcat', 'tftp'],
  },
  'stop-dhcp': {
    command: 'systemctl stop isc-dhcp-server',
    repair: 'systemctl start isc-dhcp-server',
    breaks: ['dhcp', 'own host'],
  },
  'new-hosts': {
    command: `save /etc/hosts ${namedConf}; makehosts -n; makedns -n`,
    repair: `restore /etc/hosts; ${restoreDns}; makedns`,
    breaks: ['own zone'],
  },
  'new-domain': {
    command: `save /etc/hosts ${namedConf}; chdef -t site domain=new.test; sed -i s/xl.test/new.test/g /etc/hosts; makedns -n`,
    repair: `restore /etc/hosts; chdef -t site domain=xl.test; makedns -n; ${restoreDns}`,
    breaks: ['dns', 'own zone'],
  },
};

const mistakes: Readonly<Record<string, Row>> = {
  'wrong-master': {
    command: 'tabdump site >site.csv; chdef -t site master=10.88.0.99',
    repair: 'tabrestore site.csv',
    reported: /site\.master is 10\.88\.0\.99/,
  },
  'no-master': { command: 'tabdump site >site.csv; chdef -t site master=', repair: 'tabrestore site.csv' },
  'no-client-certificate': {
    command: 'mv /root/.xcat/client-cred.pem /root/.xcat/old.pem',
    repair: 'mv /root/.xcat/old.pem /root/.xcat/client-cred.pem',
    breaks: ['xcat'],
    reported: /client-cred\.pem is missing/,
  },
  'closed-install': {
    command: 'chmod 700 /install/',
    repair: 'chmod 755 /install/',
    breaks: ['http'],
    reported: /http may not read \/install,/,
  },
  // As by configuration management, whose template has the host's own name.
  'hosts-overwritten': {
    command: `save /etc/hosts; grep -w -e localhost -e mn1 hosts >/etc/hosts
      timeout 120 sh -c 'until getent -s files hosts $(hostname); do sleep 0.2; done'`,
    repair: 'restore /etc/hosts',
  },
  'resolver-overwritten': {
    command: 'save /etc/resolv.conf; echo search xl.test >/etc/resolv.conf',
    repair: 'restore /etc/resolv.conf',
  },
  'web-typo': {
    command: 'echo Alais /a /b >/etc/apache2/conf-enabled/site.conf; systemctl restart apache2',
    repair: 'rm -f /etc/apache2/conf-enabled/site.conf; systemctl restart apache2',
    fails: true,
    breaks: ['http'],
  },
  'zone-typo': {
    command: 'save /etc/bind/lab.zone; echo mail IN A 10.88.0 >>/etc/bind/lab.zone; systemctl restart named',
    repair: 'restore /etc/bind/lab.zone; systemctl restart named',
    breaks: ['own zone'],
  },
  'named-typo-unloaded': {
    command: `save ${namedConf}; echo 'acl lab { 10.88.0.70 };' >>${namedConf}`,
    repair: `restore ${namedConf}`,
    reported: /named\.conf\D+\d+/,
  },
  'policy-denies-root': {
    command: 'chdef -t policy 1 rule=deny',
    repair: 'chtab priority=1 policy.rule=allow',
    breaks: ['xcat'],
    reported: /policy/,
  },
  'dhcpd-typo': {
    command: `save ${dhcpdConf}; echo 'host scanner { fixed-address 10.88.0.74 }' >>${dhcpdConf}; systemctl restart isc-dhcp-server`,
    repair: `grep scanner ${dhcpdConf}; ${restoreDhcp}`,
    fails: true,
    breaks: ['dhcp', 'own host'],
    reported: /dhcpd\.conf\D+\d+/,
  },
  'named-typo': {
    command: `save ${namedConf}; echo 'acl lab { 10.88.0.70 };' >>${namedConf}; systemctl restart named`,
    repair: `grep 'acl lab' ${namedConf}; ${restoreDns}`,
    fails: true,
    breaks: ['dns', 'own zone'],
    reported: /named\.conf\D+\d+/,
  },
  'wrong-dhcp-interface': {
    command: `save ${dhcpdConf}; tabdump site >site.csv; chdef -t site dhcpinterfaces=eth7; makedhcp -n`,
    repair: `tabrestore site.csv; makedhcp -n; ${restoreDhcp}`,
    breaks: ['dhcp', 'own host'],
    reported: /eth7/,
  },
  // The BMC does not answer, so each rpower keeps its connection.
  'busy-xcatd': {
    command: `chdef -t site xcatmaxconnections=10; chtab key=ipmi passwd.username=lab passwd.password=lab; systemctl restart xcatd
      systemd-run --unit=load --collect -E PATH -E HOME -E XCATROOT sh -c 'yes cn1 | xargs -P 60 -I NODE rpower NODE stat'
      until [ $(ss -Ht state established dport = :3001 | wc -l) -ge 50 ]; do sleep 1; done`,
    repair: 'systemctl stop load; chtab key=xcatmaxconnections site.value=64; systemctl restart xcatd',
    breaks: ['xcat'],
    needsRealXcat: true,
  },
  // xcatd reads the whole table in one call. Printing it would take many minutes more, so the repair ends the dump.
  'large-audit-log': {
    command: `sqlite3 /etc/xcat/auditlog.sqlite "with recursive n(i) as (select 1 union all select i + 1 from n where i < 4e6)
        insert into auditlog (audittime, userid, command, status) select '2020-01-01', 'root', 'nodels', 'Allowed' from n"
      systemd-run --unit=dump -E PATH -E HOME -E XCATROOT -p RemainAfterExit=yes -p StandardOutput=null tabdump auditlog
      until [ $(ps -o rss= $(pgrep -f '^xcatd: DB Access')) -gt 200000 ]; do sleep 0.5; done`,
    repair: `tabdump site >/dev/null; systemctl is-active dump; systemctl stop dump
      tabprune auditlog -a; systemctl restart xcatd`,
    delays: ['xcat'],
    needsRealXcat: true,
  },
};

const serverCredential = '/etc/xcat/cert/server-cred.pem';

/** These come last, because the others expect mn1 to be the active node. */
const takeovers: Readonly<Record<string, Row>> = {
  'expired-certificate': {
    command: `save ${serverCredential}; openssl pkey -in server-cred.pem >${serverCredential}
      openssl x509 -in server-cred.pem -x509toreq -signkey server-cred.pem | openssl x509 -req -days -1 -set_serial 99 \\
        -CA /etc/xcat/ca/ca-cert.pem -CAkey /etc/xcat/ca/private/ca-key.pem >>${serverCredential}`,
    repair: `restore ${serverCredential}`,
    breaks: ['xcat'],
    reported: /server-cred\.pem expired on \d{4}-\d\d-\d\d/,
    powerCut: true,
    needsRealXcat: true,
  },
  'named-cannot-run': {
    command: `echo '// a comment' >>${namedConf}; mv /usr/lib/*-linux-gnu/libisccfg* /root; systemctl restart named`,
    repair: 'mv /root/libisccfg* /usr/lib/*-linux-gnu; if systemctl is-active xcatd; then systemctl restart named; fi',
    fails: true,
    breaks: ['dns', 'own zone'],
    failsOver: true,
    needsRealXcat: true,
  },
};

const rows = { ...commands, ...mistakes, ...takeovers };

/** The rows that `names` lists, separated by commas; by default, all that this xCAT can show. */
export function selectRows(names: string | undefined, isRealXcat: boolean): [string, Row][] {
  if (!names) return Object.entries(rows).filter(([, row]) => isRealXcat || !row.needsRealXcat);
  return names.split(',').map((name) => {
    const row = rows[name];
    if (!row) throw new Error(`there is no row "${name}"; choose from ${Object.keys(rows).join(', ')}`);
    return [name, row];
  });
}
