import type { Names } from '../support/profile-names';

/** What an administrator has changed on the only management node, outside the shared paths. */
export interface HostEdit {
  readonly what: string;
  /** Shell text. It gives the same result on each host. */
  readonly make: string;
  /** The check that names it, and what that and the second host's plan say. */
  readonly id: string;
  readonly named: RegExp;
  /** It moves with the management node, so nothing names it. */
  readonly moves?: true;
  /** For a job: what the check advises instead. */
  readonly corrected?: string;
}

export const guard = '/usr/sbin/xcatha-failover --is-active';
const template = '/opt/xcat/share/xcat/install/rh/onedisk.tmpl';
const write = (path: string, text: string) => `mkdir -p $(dirname ${path}); printf '%s\\n' '${text}' > ${path}`;
const append = (path: string, text: string) => write(path, text).replace(' > ', ' >> ');

const dump = '. /etc/profile.d/xcat.sh && dumpxCATdb -p /var/backups/tables';
const mirror = `${write('/usr/local/sbin/mirror', '#!/bin/sh\nreposync -p /install/el9')}; chmod +x /usr/local/sbin/mirror`;
const timer = (condition: string) =>
  `${write('/etc/systemd/system/sync-nodes.timer', '[Timer]\nOnCalendar=yearly\n[Install]\nWantedBy=timers.target')}
  ${write('/etc/systemd/system/sync-nodes.service', `[Service]\n${condition}ExecStart=/opt/xcat/bin/updatenode compute -F`)}
  systemctl --quiet enable sync-nodes.timer`;

/** The tables that name some of the edits. */
export const tableEdits = `chtab net=10.99.0.0 networks.netname=annex networks.mask=255.255.0.0
  chtab node=cn1 ipmi.bmc=10.148.0.11
  ${write('/install/custom/compute.synclist', '/etc/munge/munge.key -> /etc/munge/munge.key')}
  chtab imagename=diskless osimage.synclists=/install/custom/compute.synclist linuximage.postinstall=/opt/site/compute.postinstall
  chtab imagename=diskful osimage.provmethod=install linuximage.template=${template}`;

/** After the first seven, each is a step of xCAT's manual or of OpenHPC's recipe for xCAT with Slurm. */
export const hostEdits = ({ ntp }: Names): readonly HostEdit[] => [
  {
    what: 'a template clears only one disk',
    make: append(template, 'clearpart --drives=sda'),
    id: 'nodes-files',
    named: /onedisk\.tmpl/,
    moves: true,
  },
  {
    what: 'chronyd serves the nodes',
    make: `${append('/etc/chrony/chrony.conf', 'allow 10.88.0.0/24\nlocal stratum 10')}; systemctl restart ${ntp}`,
    id: 'nodes-time',
    named: /mn1 serves NTP to 10\.88\.0\.0\/24, and mn2 does not/,
  },
  {
    what: "rsyslog files the nodes' logs",
    make: write('/etc/rsyslog.d/nodes.conf', ':hostname, startswith, "cn" /var/log/nodes'),
    id: 'nodes-files',
    named: /\/etc\/rsyslog\.d\/nodes\.conf is missing on mn2/,
  },
  {
    what: 'a route leads to further nodes',
    make: 'ip route replace 10.99.0.0/16 via 10.88.0.250',
    id: 'nodes-routes',
    named: /10\.99\.0\.0\/16 .*is routed via 10\.88\.0\.250 on mn1/,
  },
  {
    what: 'the BMCs are in a network that the networks table lacks',
    make: 'ip route replace 10.148.0.0/16 dev eth0',
    id: 'nodes-routes',
    named: /10\.148\.0\.0\/16 \(10\.148\.0\.11 in ipmi\.bmc\) .*is connected on mn1/,
  },
  {
    what: 'cron dumps the tables',
    make: write('/etc/cron.d/dump', `0 3 * * * root ${dump}`),
    id: 'nodes-jobs',
    named: /\/etc\/cron\.d\/dump line 1 runs dumpxCATdb, also on a passive node/,
    corrected: write('/etc/cron.d/dump', `0 3 * * * root ${guard} && ${dump}`),
  },
  {
    what: 'cron mirrors packages',
    make: `${mirror}; ${write('/var/spool/cron/crontabs/root', '@daily /usr/local/sbin/mirror')}`,
    id: 'nodes-jobs',
    named: /crontabs\/root line 1 uses \/install, also on a passive node/,
    corrected: `${mirror}; ${write('/var/spool/cron/crontabs/root', `@daily ${guard} && /usr/local/sbin/mirror`)}`,
  },
  // xCAT: "Run the Syncing File action periodically", with a timer in place of cron.
  {
    what: 'a timer synchronises files',
    make: timer(''),
    id: 'nodes-jobs',
    named: /sync-nodes\.timer runs updatenode, also on a passive node/,
    corrected: timer(`ExecCondition=+${guard}\n`),
  },
  // xCAT: the attribute postinstall of a diskless image.
  {
    what: 'an image has a postinstall script outside /install',
    make: write('/opt/site/compute.postinstall', '#!/bin/sh'),
    id: 'nodes-files',
    named: /compute\.postinstall/,
    moves: true,
  },
  // xCAT: "Tuning httpd for xCAT node deployments".
  {
    what: 'the web server takes more clients',
    make: write('/etc/apache2/conf-enabled/tuning.conf', 'ServerLimit 1000\nMaxRequestWorkers 1000'),
    id: 'nodes-files',
    named: /conf-enabled\/tuning\.conf is missing on mn2/,
  },
  // xCAT: a host that is the gateway of its nodes, in the chapter on service nodes.
  {
    what: 'the host routes for the nodes',
    make: 'sysctl -q net.ipv4.ip_forward=1',
    id: 'nodes-forwarding',
    named: /ip_forward is .*1 on mn1/,
  },
  // xCAT: "System Tuning Settings for Linux".
  {
    what: 'the ARP table is larger',
    make: append('/etc/sysctl.conf', 'net.ipv4.neigh.default.gc_thresh3 = 32768'),
    id: 'nodes-other-files',
    named: /\/etc\/sysctl\.conf (differs|is missing)/,
  },
  // xCAT: the set-up of the REST API, which redirects to HTTPS unless this file is edited.
  {
    what: 'the REST API also answers without TLS',
    make: write('/etc/apache2/conf-enabled/xcat-ws.conf', '<IfModule rewrite_module>\nRewriteEngine Off\n</IfModule>'),
    id: 'nodes-files',
    named: /conf-enabled\/xcat-ws\.conf (differs|is missing) on mn\d/,
  },
  // OpenHPC: "Identify files for synchronization".
  {
    what: "a synclist distributes munge's key",
    make: `${write('/etc/munge/munge.key', 'secret')}; chmod 400 /etc/munge/munge.key`,
    id: 'nodes-synclists',
    named: /munge\.key/,
    moves: true,
  },
  // OpenHPC: "Customize system configuration".
  {
    what: '/home is exported',
    make: write('/etc/exports.d/home.exports', '/home *(rw,no_subtree_check)'),
    id: 'nodes-files',
    named: /the NFS export of \/home is missing on mn2/,
  },
  // OpenHPC: "Increase locked memory limits".
  {
    what: 'jobs may lock memory',
    make: append('/etc/security/limits.conf', '* soft memlock unlimited'),
    id: 'nodes-other-files',
    named: /\/etc\/security\/limits\.conf differs on mn2 \(changed last on mn1\)/,
  },
  // OpenHPC: "Add ClusterShell".
  {
    what: 'ClusterShell knows the groups of nodes',
    make: write('/etc/clustershell/groups.d/local.cfg', 'compute: cn[1-5]'),
    id: 'nodes-other-files',
    named: /\/etc\/clustershell\/groups\.d\/local\.cfg is missing on mn2/,
  },
];
