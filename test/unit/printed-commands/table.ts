import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import type { Test } from 'tap';
import { fileAdvice } from '../../../lib/commands/backup/tables/generated-files';
import { dhcpWarning } from '../../../lib/commands/setup/steps/attributes';
import { diskNotBlankProblem, setupModeProblem } from '../../../lib/features/drbd/prerequisites';
import { bootId } from '../../../lib/host/run-state';
import { accountDifferences } from '../../../lib/inspection/facts/node-differences';
import { notInCorosyncFinding } from '../../../lib/inspection/rules/cluster';
import { abandonedMarkerFinding } from '../../../lib/inspection/rules/image-markers';
import { mountProblems, remountAdvice } from '../../../lib/inspection/rules/mounts';
import { resolverFinding } from '../../../lib/inspection/rules/names';
import { newDomainAdvice } from '../../../lib/inspection/rules/new-domain';
import { nodeFinding } from '../../../lib/inspection/rules/takeover-obstacles';
import { provisionerFor } from '../../../lib/resources/database/provisioners';
import { xcatInstallationProblems } from '../../../lib/xcat/installation';
import { drbdFacts } from '../commands/check/drbd-samples';
import { checked, goodFacts } from '../commands/check/samples';
import { remedyLines } from '../printed';
import { onHost } from '../readiness/comparison/hosts';
import { sourceTree } from '../support';
import type { Hosts } from './hosts';

/** A printed command that can lose data. */
export interface Row {
  /** Where it is written: files, each with its texts as `commandTexts` gives them. */
  readonly source: Readonly<Record<string, readonly string[]>>;
  /** The lines of the message. The command is the indented one. */
  print(t: Test): readonly string[] | Promise<readonly string[]>;
  /** The host that it is meant for. */
  readonly on: 'mn1' | 'mn2';
  prepare(hosts: Hosts): void;
  /** Patterns for the files after it has run. `undefined`: the file is gone. */
  readonly effect: Readonly<Record<string, string | RegExp | undefined>>;
  /** What can be recovered from the backup directory, also after a second run. */
  readonly keeps?: Readonly<Record<string, string>>;
  /** What a recorded program would have done. */
  afterwards?(hosts: Hosts): void;
  /** The files whose content it is meant to destroy. Every other content must still be in some file. */
  readonly erases?: readonly string[];
  /** Where it is still right, and so may act. In all other cases it must change nothing. */
  readonly alsoActs?: readonly ('twice' | 'on the other host' | 'after a move')[];
  /** Further events after which it must change nothing. */
  readonly outdatedBy?: Readonly<Record<string, (hosts: Hosts) => void>>;
}

const linesOf = (finding) => remedyLines(finding.remedy);
const adviceOf = (facts, id: string) => linesOf(checked(facts).find((one) => one.id === id));
const writing = (files: Record<string, string>) => (hosts: Hosts) => hosts.write(files);

/** A command of a page, from a block or from the text. */
function inGuide(page: string, part: string): string[] {
  const text = readFileSync(join(sourceTree, 'docs/guide', page), 'utf8').replace(/&&\n +/g, '&& ');
  const commands = [...text.matchAll(/^ {4}(.+)$|`([^`\n]+)`/gm)].map(([, line, span]) => line ?? span);
  return commands.filter((command) => command.includes(part)).map((command) => `  ${command}`);
}

const diskBytes = 65_536;
const bootFile = 'proc/sys/kernel/random/boot_id';
const makeSwap = (file: string) => execFileSync('sh', ['-c', 'PATH=$PATH:/usr/sbin:/sbin mkswap "$0" 2>&1', file]);
const disk = {
  source: {
    'lib/features/drbd/prerequisites.ts': [
      'wipefs --all --backup …',
      'dd if=/dev/zero of=…',
      'wipefs …)',
      'wipefs … | grep',
    ],
  },
  on: 'mn1',
  erases: ['mn1/dev/sdb'],
  alsoActs: ['after a move'],
} as const;
function writeDisks(hosts: Hosts): void {
  hosts.write({ [`mn1/${bootFile}`]: bootId(), [`mn2/${bootFile}`]: 'other' });
  hosts.write({ 'mn1/dev/sdb': '1'.repeat(diskBytes), 'mn2/dev/sdb': '2'.repeat(diskBytes) });
}

const peerGone = {
  on: 'mn1',
  prepare: writing({ 'state/members': 'mn1 mn2-b mn22 \n' }),
  // The command is about the cluster, and does the same wherever and however often it runs.
  alsoActs: ['twice', 'on the other host', 'after a move'],
  outdatedBy: {
    "the node's return": writing({ 'state/members': 'mn1 mn2 \n' }),
    'its return as the only member': writing({ 'state/members': 'mn2\n' }),
    'a stop of the cluster': (hosts: Hosts) => rmSync(hosts.path('state/members')),
  },
} as const;

const xfs = { device: '/dev/null', type: 'xfs' };
const mountedByCluster = writing({ 'state/resources--locate': 'resource fs-xcat is running on: mn1\n' });
const mountByHand = {
  source: {},
  on: 'mn2',
  prepare: writing({ 'state/resources--locate': 'resource fs-xcat is NOT running\n' }),
  effect: { calls: 'mn2: mount -t xfs /dev/null /shared\n' },
  // Before the cluster mounts it, only the administrator knows where it is mounted.
  alsoActs: ['twice', 'on the other host', 'after a move'],
  outdatedBy: { 'the start of the group': mountedByCluster },
} as const;

function renumbering(kind: 'users' | 'groups', table: string, calls: RegExp): Row {
  const node = (name: string, id: number) => ({ node: name, accounts: { users: {}, groups: {}, [kind]: { ops: id } } });
  const owners = { users: [], groups: [], [kind]: [1001] };
  return {
    source: { 'lib/inspection/facts/node-differences.ts': ['usermod -u', 'groupmod -g', 'chown -h', 'chgrp -h'] },
    print: () => remedyLines(accountDifferences(owners, [node('mn1', 1001), node('mn2', 1002)], '/shared')[0].advice),
    on: 'mn2',
    prepare: writing({ [`mn1/etc/${table}`]: 'ops:x:1001:\nalice:x:1002:\n', [`mn2/etc/${table}`]: 'ops:x:1002:\n' }),
    effect: { calls },
    afterwards: writing({ [`mn2/etc/${table}`]: 'ops:x:1001:\nbob:x:1002:\n' }),
    alsoActs: ['after a move'],
  };
}

/** What an interrupted packimage has left at `path`, in /install, with these files. */
function imageMarker(kind: 'lock' | 'statelite', path: string, files: Record<string, string>, renamed = []) {
  const touch = (hosts: Hosts, time: number) => utimesSync(hosts.path(`shared${path}`), time, time);
  return {
    print: () => linesOf(abandonedMarkerFinding({ image: 'a', kind, path, modified: 1000, renamed })),
    on: 'mn1',
    prepare(hosts: Hosts) {
      hosts.write(files);
      touch(hosts, 1000);
    },
    outdatedBy: { 'the start of another packimage': (hosts: Hosts) => touch(hosts, 2000) },
  } as const;
}

export const rows: Readonly<Record<string, Row>> = {
  "removing packimage's lock": {
    ...imageMarker('lock', '/install/a/.packimage-publish', { 'shared/install/a/.packimage-publish/owner': 'mn1 7' }),
    source: { 'lib/inspection/rules/image-markers.ts': ['rm -r …'] },
    effect: { 'shared/install/a/.packimage-publish/owner': undefined },
    erases: ['shared/install/a/.packimage-publish/owner'],
  },
  'putting back the statelite files of an image': {
    ...imageMarker(
      'statelite',
      '/install/a/.statebackup',
      {
        'shared/install/a/.statebackup/etc/motd': 'original',
        'shared/install/a/.statebackup/statelite': 'script',
        'shared/install/a/etc/motd': 'copy',
      },
      [{ from: '/install/a/.statebackup/statelite', to: '/install/a/etc/statelite' }],
    ),
    source: { 'lib/inspection/rules/image-markers.ts': ['mv …', 'rsync -rlK'] },
    effect: {
      'shared/install/a/etc/motd': 'original',
      'shared/install/a/etc/statelite': 'script',
      'shared/install/a/.statebackup/etc/motd': undefined,
    },
    keeps: { 'etc/motd': 'copy' },
  },
  'erasing the signatures of a disk': {
    ...disk,
    print: () => linesOf(diskNotBlankProblem('/dev/sdb', { bytes: diskBytes }, ['swap'], false)),
    prepare(hosts) {
      writeDisks(hosts);
      for (const host of ['mn1', 'mn2']) makeSwap(hosts.path(`${host}/dev/sdb`));
    },
    effect: { 'mn1/dev/sdb': /^(?!.*SWAPSPACE2)/s, 'mn1/root/wipefs-sdb-0x00000ff6.bak': 'SWAPSPACE2' },
    outdatedBy: {
      'a reboot': writing({ [`mn1/${bootFile}`]: 'later' }),
      'a later set-up': (hosts) => hosts.standIn('wipefs', '[ "$1" = --all ] && echo wiped >"$3" || echo sdb drbd'),
    },
  },
  "erasing DRBD's metadata": {
    ...disk,
    print: () => linesOf(diskNotBlankProblem('/dev/sdb', { bytes: diskBytes }, [], true)),
    prepare: writeDisks,
    effect: { 'mn1/dev/sdb': /^1{61440}\0{4096}$/ },
    outdatedBy: {
      'a reboot': writing({ [`mn1/${bootFile}`]: 'later' }),
      'a new use of the disk': (hosts) => makeSwap(hosts.path('mn1/dev/sdb')),
      'its use by DRBD': (hosts) => hosts.standIn('wipefs', '[ "$1" != --all ]'),
    },
  },
  'forgetting an unfinished set-up with --drbd': {
    source: { 'lib/features/drbd/prerequisites.ts': ['cibadmin --delete'] },
    print: () => linesOf(setupModeProblem({ first: 'mn1', set: 'set-1', isReady: false }, { node: 'mn2' })),
    on: 'mn2',
    prepare: writing({
      'state/xcatha-drbd-set': 'set-1',
      'state/xcatha-drbd-ready': 'false',
      'state/resources--list-raw': 'fence-mn1\n',
    }),
    effect: { calls: /^mn2: cibadmin --delete --xml-text <cluster_property_set id="xcatha-drbd"\/>\n$/ },
    afterwards: writing({ 'state/xcatha-drbd-set': 'set-2' }),
    alsoActs: ['on the other host', 'after a move'],
    outdatedBy: {
      'the end of that set-up': writing({ 'state/xcatha-drbd-ready': 'true' }),
      'the registration': writing({ 'state/resources--list-raw': 'drbd-xcat:0\n' }),
    },
  },
  'resuming I/O on DRBD': {
    source: { 'lib/inspection/rules/replication.ts': ['drbdadm resume-io …'] },
    print: async () =>
      adviceOf(await drbdFacts({ drbd: 'Primary UpToDate Connected Established UpToDate user' }), 'drbd-replication'),
    on: 'mn2',
    prepare: writing({
      'mn2/drbd-status': 'r0 role:Primary suspended:user\n',
      'mn1/drbd-status': 'r0 role:Secondary\n',
    }),
    effect: { calls: 'mn2: drbdadm resume-io r0\n' },
    afterwards: writing({ 'mn2/drbd-status': 'r0 role:Primary\n' }),
    alsoActs: ['after a move'],
    outdatedBy: { 'a wait for fencing': writing({ 'mn2/drbd-status': 'r0 role:Primary suspended:user,fencing\n' }) },
  },
  'confirming that a failed node is off': {
    ...peerGone,
    source: { 'lib/inspection/rules/takeover-obstacles.ts': ['stonith_admin --confirm …'] },
    print: () => linesOf(nodeFinding('mn2', { unclean: true, online: false })).slice(2),
    effect: { calls: 'mn1: stonith_admin --confirm mn2\n' },
  },
  'removing a node from Pacemaker': {
    ...peerGone,
    source: { 'lib/inspection/rules/cluster.ts': ['crm_node --force --remove …'] },
    print: () => linesOf(notInCorosyncFinding('mn2')),
    effect: { calls: 'mn1: crm_node --force --remove mn2\n' },
  },
  'mounting the disk for the set-up': { ...mountByHand, print: () => linesOf(mountProblems(xfs, '/shared', [])[0]) },
  'mounting it on the next node': { ...mountByHand, print: () => remedyLines(remountAdvice(xfs, '/shared')).slice(2) },
  'giving a user another id': renumbering('users', 'passwd', /^mn2: usermod -u 1001 ops\nmn2: find .* -uid 1002 /),
  'giving a group another id': renumbering('groups', 'group', /^mn2: groupmod -g 1001 ops\nmn2: find .* -gid 1002 /),
  'new certificates': {
    source: {
      'lib/inspection/rules/certificates.ts': ['xcatconfig -c'],
      'docs/checks.md': ['cp -aH /etc/xcat', 'xcatconfig -c'],
      'lib/findings/remedy.ts': ['cp -aH …'],
    },
    print: async () => adviceOf(await goodFacts({ certificates: { known: [] } }), 'certificates-there').slice(0, 2),
    on: 'mn1',
    prepare: writing({
      'mn1/etc/xcat/ca.pem': 'the CA',
      'mn1/root/.xcat/cred': 'key',
      'mn2/etc/xcat/ca.pem': 'own CA',
    }),
    effect: { calls: 'mn1: xcatconfig -c\n' },
    keeps: { 'xcat/ca.pem': 'the CA', '.xcat/cred': 'key' },
    alsoActs: ['twice'],
  },
  'regenerating the zones': {
    source: { 'lib/inspection/rules/services.ts': ['makedns -n'] },
    print: async () =>
      adviceOf(await goodFacts({ namedVariants: { known: ['named-chroot'] } }), 'services-named').slice(2),
    on: 'mn1',
    prepare(hosts) {
      hosts.write({ 'mn1/var/named/db.cluster': 'added by hand', 'mn2/var/named/db.cluster': 'own' });
      hosts.standIn('makedns', 'echo "made by $$" >"$TOP/$HOST/var/named/db.cluster"');
      hosts.standIn('systemctl', '[ "$*" = "is-active xcatd" ] && xcatha-failover --is-active');
    },
    effect: { 'mn1/var/named/db.cluster': /^made by/ },
    keeps: { 'named/db.cluster': 'added by hand' },
    alsoActs: ['twice'],
  },
  'regenerating the DHCP configuration': {
    source: { 'lib/commands/setup/steps/attributes.ts': ['makedhcp -n && makedhcp -a'] },
    print: () => linesOf(dhcpWarning),
    on: 'mn1',
    prepare(hosts) {
      hosts.write({ 'mn1/etc/dhcp/dhcpd.conf': 'edited', 'mn2/etc/dhcp/dhcpd.conf': 'own' });
      hosts.write({ 'mn1/etc/dhcpd.conf': 'edited on SUSE' });
      hosts.standIn('makedhcp', 'cd "$TOP/$HOST/etc"; echo "$1 by $$" >dhcp/dhcpd.conf; echo "$1 by $$" >dhcpd.conf');
    },
    effect: { 'mn1/etc/dhcp/dhcpd.conf': /^-a by/ },
    keeps: { 'dhcp/dhcpd.conf': 'edited', 'dhcpd.conf': 'edited on SUSE' },
    alsoActs: ['twice'],
  },
  'regenerating a configuration after a restore of the tables': {
    source: { 'lib/commands/backup/tables/generated-files.ts': ['makedns -n', 'makedhcp -n && makedhcp -a'] },
    print: (t) =>
      onHost(t, 'mn1', { files: { '/etc/named.conf': 'secret "new";', '/var/named/db.cluster': '' } }, async () =>
        remedyLines(fileAdvice(['passwd.omapi/xcat_key'], { fileSettings: {} })),
      ),
    on: 'mn1',
    prepare(hosts) {
      hosts.write({ 'mn1/etc/named.conf': 'edited', 'mn1/var/named/db.cluster': 'added by hand' });
      hosts.standIn('makedns', 'cd "$TOP/$HOST"; echo "by $$" >etc/named.conf; echo "by $$" >var/named/db.cluster');
    },
    effect: { 'mn1/etc/named.conf': /^by/ },
    keeps: { 'named.conf': 'edited', 'named/db.cluster': 'added by hand' },
    alsoActs: ['twice'],
  },
  'completing a change of the domain': {
    source: { 'lib/inspection/rules/new-domain.ts': ['makehosts && makedns -n && makedhcp -n && makedhcp -a'] },
    print: () => remedyLines(newDomainAdvice('mn1')),
    on: 'mn1',
    prepare(hosts) {
      const files = { makehosts: 'etc/hosts', makedns: 'var/named/db.old', makedhcp: 'etc/dhcp/dhcpd.conf' };
      for (const [program, file] of Object.entries(files)) {
        hosts.write({ [`mn1/${file}`]: `before ${program}`, [`mn2/${file}`]: 'own' });
        hosts.standIn(program, `echo "${program} $1 by $$" >"$TOP/$HOST/${file}"`);
      }
    },
    effect: { 'mn1/var/named/db.old': /^makedns -n/, 'mn1/etc/dhcp/dhcpd.conf': /^makedhcp -a/ },
    keeps: { hosts: 'before makehosts', 'named/db.old': 'before makedns', 'dhcp/dhcpd.conf': 'before makedhcp' },
    alsoActs: ['twice'],
  },
  'configuring a new xCAT': {
    source: { 'lib/xcat/installation.ts': ['xcatconfig -i'] },
    print: (t) =>
      onHost(t, 'mn2', { files: { '/opt/xcat/bin/lsxcatd': '', '/lib/systemd/system/xcatd.service': '' } }, async () =>
        linesOf(xcatInstallationProblems('/shared')[0]),
      ),
    on: 'mn2',
    prepare: writing({ 'mn1/etc/xcat/cfgloc': 'Pg:', 'mn2/etc/xcat/other': 'x' }),
    effect: { calls: 'mn2: xcatconfig -i\n' },
    alsoActs: ['after a move'],
  },
  "moving MariaDB's data": {
    source: { 'lib/resources/database/mariadb/provision.ts': ['mv -T'] },
    print: (t) =>
      onHost(
        t,
        'mn2',
        { files: { '/lib/systemd/system/mariadb.service': '', '/var/lib/mariadb/mysql/db': '' } },
        async () => linesOf(provisionerFor('mariadb').missing('10.88.0.100')[0]),
      ),
    on: 'mn2',
    prepare: writing({ 'mn2/var/lib/mariadb/t': 'b', 'mn1/var/lib/mariadb/t': 'stock', 'mn1/var/lib/mysql/t': 'live' }),
    effect: { 'mn2/var/lib/mysql/t': 'b' },
    alsoActs: ['after a move'],
    outdatedBy: { 'a start of the server': writing({ 'mn2/unit-mariadb': 'active\n' }) },
  },
  "replacing NetworkManager's link": {
    source: { 'lib/inspection/rules/names.ts': ['cp --remove-destination'] },
    print: () => linesOf(resolverFinding('10.88.0.100', { keeper: 'NetworkManager' })).slice(0, 2),
    on: 'mn1',
    prepare(hosts) {
      const file = 'run/NetworkManager/resolv.conf';
      hosts.write({ [`mn1/${file}`]: 'of mn1', [`mn2/${file}`]: 'of mn2', 'mn2/etc/resolv.conf': 'by hand' });
      hosts.link('mn1/etc/resolv.conf', `mn1/${file}`);
    },
    effect: { 'mn1/etc/resolv.conf': 'of mn1' },
    afterwards: writing({ 'mn1/etc/resolv.conf': 'edited since' }),
    alsoActs: ['after a move'],
  },
  'resetting stuck compute nodes': {
    source: { 'lib/commands/check/stuck-boots.ts': ['rpower … boot'] },
    async print() {
      const nodes = ['cn1', 'cn2', 'cn4'].map((name) => ({ name, status: 'netbooting', mayBeWorking: false }));
      return adviceOf(await goodFacts({ stuckBoots: { known: { nodes, backAt: 0 } } }), 'boots-finished');
    },
    on: 'mn1',
    prepare: writing({
      'state/nodelist': 'cn1: netbooting\ncn2: powering-on\ncn4: netbooting\n',
      'state/nodestat': 'cn1: noping\n',
    }),
    effect: { calls: 'mn1: rpower cn[1-2],cn4 boot\n' },
    afterwards: writing({ 'state/nodelist': 'cn1: booted\ncn2: booted\ncn4: booted\n' }),
    outdatedBy: {
      'an installation': writing({ 'state/nodelist': 'cn1: netbooting\ncn2: installing\n' }),
      'a boot whose report was lost': writing({ 'state/nodestat': 'cn1: sshd\n' }),
      'an empty answer': writing({ 'state/nodelist': '' }),
    },
  },
  "the guide: discarding the packages' cluster": {
    source: { 'docs/guide/debian.md': ['cp -a /var/lib/pacemaker/cib', 'rm -f /var/lib/pacemaker/cib/*'] },
    print: () => inGuide('debian.md', 'rm -f'),
    on: 'mn1',
    prepare: writing({ 'mn1/var/lib/pacemaker/cib/cib.xml': 'a', 'mn2/var/lib/pacemaker/cib/cib.xml': 'b' }),
    effect: { 'mn1/var/lib/pacemaker/cib/cib.xml': undefined },
    alsoActs: ['on the other host', 'after a move'],
  },
  'the guide: copying to other storage': {
    source: { 'docs/guide/storage.md': ['rsync -aHS -AX --numeric-ids --modify-window=-1 --delete'] },
    print: () =>
      inGuide('storage.md', 'rsync').map((line) =>
        line.replaceAll('/shared/xcat', '/install').replaceAll('/mnt/new', '/var/new'),
      ),
    on: 'mn1',
    prepare(hosts) {
      hosts.write({
        'shared/install/.xcatha/set': 'old',
        'shared/install/a': 'shared',
        'mn2/own/a': 'own',
        'mn1/mounted': '',
        'mn1/var/new/.xcatha/set': 'old',
      });
      hosts.standIn('mountpoint', 'test -e "$TOP/$HOST/mounted"');
    },
    effect: { 'mn1/var/new/a': 'shared' },
    afterwards(hosts) {
      rmSync(hosts.path('mn1/mounted'));
      hosts.write({ 'shared/install/a': 'changed since' });
    },
  },
  "the guide: lifting DRBD's ban of an outdated copy": {
    source: { 'docs/guide/drbd.md': ['crm configure delete drbd-fence', 'pcs constraint delete'] },
    print: () => inGuide('drbd.md', 'crm configure delete'),
    on: 'mn2',
    prepare: mountByHand.prepare,
    effect: { calls: /^mn2: crm configure delete drbd-fence-\S+\n$/ },
    afterwards: mountedByCluster,
    alsoActs: ['on the other host', 'after a move'],
    outdatedBy: { 'the start of the group': mountedByCluster },
  },
  'the guide: starting from an outdated copy': {
    source: { 'docs/guide/drbd.md': ['drbdadm primary --force'] },
    print: () => inGuide('drbd.md', 'primary --force'),
    on: 'mn2',
    prepare: writing({ 'mn2/drbd-dstate': 'Outdated/DUnknown\n', 'mn1/drbd-dstate': 'Inconsistent/Outdated\n' }),
    effect: { calls: 'mn2: drbdadm primary --force xcat\nmn2: drbdadm secondary xcat\n' },
    afterwards: writing({ 'mn2/drbd-dstate': 'UpToDate/Outdated\n' }),
    alsoActs: ['after a move'],
  },
  'the guide: resolving a split brain': {
    source: { 'docs/guide/drbd.md': ['drbdadm disconnect xcat; drbdadm connect --discard-my-data'] },
    print: () => inGuide('drbd.md', '--discard-my-data'),
    on: 'mn2',
    prepare: mountedByCluster,
    effect: { calls: 'mn2: drbdadm disconnect xcat\nmn2: drbdadm connect --discard-my-data xcat\n' },
    // DRBD uses the option only if there is a split brain.
    alsoActs: ['twice'],
    outdatedBy: { 'a stop': writing({ 'state/resources--locate': 'resource fs-xcat is NOT running\n' }) },
  },
  "the guide: loading a dump of xCAT's tables": {
    source: { 'docs/guide/restoring.md': ['restorexCATdb -p'] },
    print: () => inGuide('restoring.md', 'restorexCATdb'),
    on: 'mn1',
    prepare: writing({ 'mn1/unit-xcatd': 'failed\n' }),
    effect: { calls: 'mn1: restorexCATdb -p DIR\n' },
    afterwards: writing({ 'mn1/unit-xcatd': 'active\n' }),
  },
};
