// Every outside program that xcatha runs, with all that it passes to it. Add a word only after you have found it in the version that
// `checkedIn` names. unit/platform compares the source with this list, and the lab profile el8 refuses anything else.

/** How xcatha calls a program. Each field is a list of words. */
export interface Usage {
  /** `--name` allows any value, `--name=value` only that one. */
  readonly options: string;
  readonly commands?: string;
  /** The names in `--property=` and `--path-property=`. */
  readonly properties?: string;
  /** Its operands are another command, to which the list applies too. */
  readonly runsCommand?: true;
}

export interface Package {
  /** The version in whose source the words were found: the oldest that we support, or an older one. Undefined if they were not checked. */
  readonly checkedIn: string | undefined;
  /** A string is the options. Several names for one program are separated by spaces. */
  readonly programs: Readonly<Record<string, string | Usage>>;
}

const launcher = (options: string): Usage => ({ options, runsCommand: true });

const base: readonly Package[] = [
  {
    checkedIn: 'acl 2.2.53',
    programs: {
      getfacl: '--absolute-names --no-effective --numeric --physical',
      setfacl: '--remove-all --set-file',
    },
  },
  { checkedIn: 'libselinux 2.9', programs: { matchpathcon: '-N -m -n', selabel_lookup: '-b -k -r -t' } },
  {
    checkedIn: 'policycoreutils 2.9',
    programs: { restorecon: '-i -n -v', semodule: '--enable --install --list-modules=full --remove' },
  },
  {
    checkedIn: 'coreutils 8.30',
    programs: {
      'base64 cat chmod dd md5sum realpath rmdir': '',
      sha256sum: '--zero',
      chcon: '--no-dereference --reference',
      chown: '--from --no-dereference --recursive --reference',
      comm: '-z -13 -23',
      cp: `--archive --attributes-only --no-dereference --no-preserve --no-target-directory --one-file-system --parents --preserve
        --recursive`,
      cut: '-z --delimiter --fields',
      df: '-B1 --output',
      du: '-B1 -s --exclude --inodes',
      env: launcher(''),
      install: '-D --directory --mode',
      ls: '-1 -a -t',
      mkdir: '-m -p --mode --parents',
      mv: '--no-target-directory',
      readlink: '-f',
      rm: '-f -rf --force --one-file-system --recursive',
      sort: '-z --buffer-size --output --temporary-directory',
      stat: '-L -c --dereference --file-system --format',
      sync: '--file-system',
      tail: '--lines',
      test: '-d -s -w',
      timeout: launcher('--signal'),
      touch: '-a --no-create',
      truncate: '--size',
    },
  },
  {
    checkedIn: "util-linux 2.32.1, Red Hat's branch rhel-8",
    programs: {
      blkid: '-o -p',
      blockdev: '--getro --setro --setrw',
      fallocate: '--length',
      logger: '-t --prio-prefix',
      losetup: '--associated',
      mount: `-o -t --bind --internal-only --make-private --make-rprivate --make-shared --no-canonicalize --no-mtab`,
      nsenter: launcher('--mount --root --target'),
      runuser: launcher('-u'),
      setpriv: launcher('--clear-groups --regid --reuid'),
      umount: '--internal-only --lazy --no-canonicalize --no-mtab --recursive',
      unshare: launcher('--mount --propagation=slave --uts'),
      wipefs: '--all --json --no-act --output --types',
    },
  },
  {
    checkedIn: "systemd 239, Red Hat's branch rhel-8.10.0",
    programs: {
      hostnamectl: { options: '--transient', commands: 'set-hostname' },
      journalctl: `-n -o -u --boot --grep --identifier --lines --no-pager --output=cat --output=short-unix --output-fields --since
        --sync --unit`,
      systemctl: {
        options: `-s --full --job-mode=fail --job-mode=ignore-dependencies --job-mode=ignore-requirements --kill-who=main --no-block
          --no-legend --now --property --quiet`,
        commands: `cancel daemon-reload disable enable is-active is-enabled is-system-running kill list-jobs reset-failed restart show start
          stop try-restart`,
        // systemd 239 has none of the last three: it leaves them out of its answer, and no unit there has such a dependency.
        properties: `Accept ActiveEnterTimestamp ActiveState BindsTo BoundBy BusName ConsistsOf DropInPaths Environment FragmentPath Id Job
          LoadState NRestarts Names NeedDaemonReload OnFailure PartOf RequiredBy Requires Requisite SourcePath StateChangeTimestampMonotonic
          SubState TriggeredBy Triggers UnitFileState Wants OnSuccess StopPropagatedFrom Upholds`,
      },
      'systemd-run': {
        ...launcher('--collect --description --property --service-type=forking --unit'),
        properties:
          'IgnoreOnIsolate Nice PartOf Restart RestartSec StartLimitBurst StartLimitIntervalSec SyslogIdentifier',
      },
      timedatectl: { options: '--property --value', commands: 'show', properties: 'NTPSynchronized' },
    },
  },
  {
    checkedIn: 'findutils 4.6.0',
    programs: {
      find: `-H -L -context -empty -exec -executable -gid -ignore_readdir_race -links -lname -maxdepth -mindepth -name -newer -newerct -newermt -o -path -print0 -printf
        -prune -print -quit -readable -regex -regextype -size -type -uid -xdev`,
      xargs: launcher('--arg-file --max-lines --no-run-if-empty --null'),
    },
  },
  {
    checkedIn: 'grep 2.21',
    programs: {
      grep: `-I -e --byte-offset --devices=skip --files-with-matches --fixed-strings --ignore-case --line-number --max-count
        --no-filename --no-messages --null --only-matching --perl-regexp --recursive --regexp --text --with-filename --word-regexp`,
      // It passes them to grep.
      zgrep: '-E -a -h',
    },
  },
  {
    checkedIn: 'tar 1.29',
    programs: {
      tar: `--list --acls --anchored --create --directory --exclude --extract --file --files-from --format=posix --keep-newer-files
        --no-recursion --no-unquote --warning=no-ignore-newer -C -i -x
        --no-wildcards-match-slash --null --numeric-owner --same-permissions --sparse --warning=no-file-ignored
        --wildcards --xattrs --xattrs-exclude --xattrs-include`,
    },
  },
  {
    checkedIn: 'rsync 3.1.3',
    programs: {
      rsync: `-AX -X -aHS --backup --backup-dir --checksum --copy-links --delete --delete-before --dry-run --existing --files-from --filter --force
        --from0 --ignore-existing --ignore-missing-args --info=progress2 --inplace --itemize-changes --modify-window --no-inc-recursive --no-sparse
        --numeric-ids --omit-dir-times --rsh -s --stats`,
    },
  },
  {
    checkedIn: 'LVM 2.03.02',
    programs: { pvs: '--all --foreign --noheadings --nosuffix --options --readonly --separator --shared --units' },
  },
  { checkedIn: 'kmod 25', programs: { modinfo: '--field', modprobe: '--dry-run --quiet' } },
  { checkedIn: 'e2fsprogs 1.45.6', programs: { chattr: '', dumpe2fs: '-h', 'mkfs.ext4': '-E -F -L -q' } },
  {
    checkedIn: 'rpm 4.14.3',
    programs: { rpm: '--all --file --nodigest --nosignature --eval --query --queryformat' },
  },
];

const network: readonly Package[] = [
  {
    checkedIn: 'iproute2 4.18.0',
    programs: {
      // After -batch, the hyphen stands for the commands on stdin.
      ip: { options: '-4 -6 -batch -force -j -json -o', commands: '- address link neighbour route rule' },
      ss: '-H -K -n -t --listening --numeric --processes --tcp --udp',
    },
  },
  { checkedIn: 'iputils 20180629', programs: { arping: '-A -D -I -U -c -w', ping: '-I -c -i -n -w' } },
  { checkedIn: 'nftables 0.9.3', programs: { nft: '--file --json --stateless' } },
  {
    checkedIn: 'firewalld 0.9.11',
    programs: { 'firewall-cmd': '--get-default-zone --info-service --list-all-zones --permanent' },
  },
  {
    checkedIn: 'NetworkManager 1.40.16',
    programs: { nmcli: { options: '--fields --terse', commands: 'reload status' } },
  },
];

const cluster: readonly Package[] = [
  {
    checkedIn: 'Pacemaker 2.1.0',
    programs: {
      attrd_updater: '--all --delay --delete --name --node --private --query --update',
      cibadmin: `--allow-create --create --delete --empty --modify --patch --query --scope --xml-file --xml-pipe --xml-text --xpath`,
      crm_attribute: '--delete --name --node --query --quiet --type --update',
      crm_diff: '--new --no-version --original',
      crm_mon: '-1 --exclude=operations --fence-history --inactive --output-as=xml',
      crm_node: '--force --name --partition --remove',
      crm_resource: `--ban --cleanup --clear --delete-parameter --force --lifetime --meta --move --node --parameter-value --refresh
        --resource --set-parameter --timeout --wait`,
      crm_simulate: '--node-fail --op-inject --output-as=xml --save-graph --save-output --simulate --xml-pipe',
      crm_verify: '--verbose --xml-file',
      crmadmin: '--dc_lookup --status',
      pacemakerd: '--version',
      stonith_admin: '--agent --fence --history --metadata --output-as=xml --reboot --tag --timeout --verbose',
    },
  },
  { checkedIn: 'corosync 3.1.0', programs: { 'corosync-cmapctl': '-m', 'corosync-quorumtool': '-i -p -s' } },
  {
    // The first to know the role Promoted. EL 8.10 has a later one.
    checkedIn: 'pcs 0.10.11',
    programs: {
      pcs: {
        options: '-f --before --group --no-default-ops --version',
        commands: 'cluster constraint resource stonith',
      },
    },
  },
  { checkedIn: 'crmsh 4.3.1', programs: { crm: { options: '--force --version', commands: 'configure' } } },
  { checkedIn: 'sbd 1.5.0', programs: { sbd: { options: '-d', commands: 'dump' } } },
  { checkedIn: 'resource-agents 4.9.0', programs: { send_ua: '-c1', tickle_tcp: '' } },
  {
    checkedIn: 'drbd-utils 9.15.0',
    programs: {
      drbdadm: {
        options: '--config-file --dry-run --force --skip-net',
        commands: 'adjust attach create-md dump new-minor new-resource primary secondary sh-ll-dev sh-md-dev',
      },
      drbdmeta: { options: '--force', commands: 'wipe-md write-dev-uuid' },
      drbdsetup: { options: '--now --statistics', commands: 'down events2' },
    },
  },
];

const services: readonly Package[] = [
  {
    checkedIn: 'xCAT 2.17.0',
    programs: {
      'chdef mkdef rmdef': '-o -t',
      'chtab tabch': '-d',
      lsdef: '-i -o -t',
      'go-xcat': '--yes',
      lsxcatd: '-d -v',
      'makeconservercf makegocons makehosts mknb nodels tabrestore': '',
      makedhcp: '-a -n',
      makedns: '-n',
      tabdump: '-w',
      xcatconfig: '-u',
    },
  },
  {
    checkedIn: 'BIND 9.11.36',
    programs: {
      dig: '',
      'named-checkconf': '-j -z',
      'named-checkzone': '-D -i -j -k -o -q -w',
      nsupdate: '-t',
      rndc: { options: '', commands: 'flush reconfig status' },
    },
  },
  { checkedIn: 'chrony 3.5', programs: { chronyc: '-m -n' } },
  { checkedIn: 'ISC DHCP 4.3.6', programs: { dhcpd: '-cf -t' } },
  { checkedIn: 'Apache 2.4.37', programs: { 'httpd apache2ctl': '-C -D -t' } },
  { checkedIn: 'OpenSSH 8.0p1', programs: { sshd: '-T -c -h -i' } },
  { checkedIn: 'conserver 8.2.2', programs: { conserver: '-C -S -d -p' } },
  {
    checkedIn: 'nfs-utils 2.3.3',
    programs: { exportfs: '-au -f -ra', nfsdcltrack: { options: '', commands: 'init' }, 'sm-notify': '-P -f -m -v' },
  },
  {
    checkedIn: 'PostgreSQL 10.6, by --help',
    programs: {
      initdb: '-D --auth',
      pg_dump: '--exclude-table-data --no-password --port',
      pg_dumpall: '--clean --if-exists --no-password --port --schema-only',
      postgres: '-C -D -c --version',
      psql: '-A -U -X -c -d -h -p -q -t -v -w',
    },
  },
  {
    checkedIn: 'MariaDB 10.3.24',
    programs: {
      'mariadb mysql': `-P -e -h --batch --binary-mode --connect-timeout --database --default-character-set --defaults-file --force
      --max-allowed-packet --protocol --raw --skip-column-names --skip-force --skip-reconnect --skip-ssl --skip-ssl-verify-server-cert --unbuffered`,
      'mariadb-dump mysqldump': `--default-character-set --add-drop-database --add-drop-table --comments --databases --events --hex-blob --ignore-table
      --no-create-db --no-create-info --no-data --no-tablespaces --protocol --routines --single-transaction --skip-databases
      --skip-events --skip-routines --skip-ssl-verify-server-cert --skip-triggers --triggers`,
      'mariadbd mysqld': '--datadir --help --skip-log-bin --verbose --version',
      my_print_defaults: '--mysqld',
    },
  },
  { checkedIn: 'SQLite 3.26.0, by -help', programs: { sqlite3: '-ascii -bail -batch -cmd -header -init -readonly' } },
  {
    checkedIn: 'OpenSSL 1.1.1w, by -help',
    programs: { openssl: { options: '-connect -quiet', commands: 's_client' } },
  },
];

const unchecked: Package = {
  checkedIn: undefined,
  programs: {
    'getent hostname ldd locale rpcinfo xfs_info': '',
    chpasswd: '-e',
    diff: '-U1',
    'in.tftpd': '-l -m -s -v --address',
    // EL8's package has only the first name, for the variant that uses nftables.
    'iptables-save iptables-legacy-save iptables-nft-save': '-t',
    'kea-ctrl-agent kea-dhcp-ddns kea-dhcp4 kea-dhcp6': '-t',
    'mkfs.xfs': '-K -L -f -q',
    ndisc6: '-1 -n -q -r -w',
    nscd: '-i',
    perl: '-I -e',
    'postgresql-setup': '--initdb',
    sh: launcher('-c'),
    ssh: '-T -o',
    // Package managers, and Debian's own programs.
    'apt-config': '',
    'apt-get': '--yes',
    'dnf yum': '--assumeyes',
    dpkg: '--compare-versions',
    'dpkg-query': '--show --showformat',
    pg_lsclusters: '',
    zypper: '--non-interactive',
  },
};

export const packages: readonly Package[] = [...base, ...network, ...cluster, ...services, unchecked];

/** The usage of each program, by its name without a directory. */
export const programs: ReadonlyMap<string, Usage> = new Map(
  packages
    .flatMap((one) => Object.entries(one.programs))
    .flatMap(([names, usage]) =>
      names.split(' ').map((name) => [name, typeof usage === 'string' ? { options: usage } : usage] as const),
    ),
);

export function wordsOf(list = ''): string[] {
  return list.split(/\s+/).filter(Boolean);
}

/** Whether a list has a word, or for `name=value` the name alone. */
export function isListed(word: string, list: string | undefined): boolean {
  return wordsOf(list).some((listed) => word === listed || word.startsWith(`${listed}=`));
}
