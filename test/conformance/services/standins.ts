import type { LabNode } from '../../lab';
import { sharedDirectory } from '../agent-node';

/** A script that replaces a program that is not packaged or lacks kernel support. */
export interface StandIn {
  install(node: LabNode): Promise<void>;
  remove(node: LabNode): Promise<void>;
}

interface File {
  readonly path: string;
  readonly text: string;
  readonly mode?: number;
}

function standIn(files: readonly File[], afterwards: readonly string[] = []): StandIn {
  return {
    async install(node) {
      for (const { path, text, mode } of files) await node.writeFile(path, text, mode);
      await node.run(['systemctl', 'daemon-reload']);
    },
    async remove(node) {
      await node.run(['rm', '-rf', ...files.map(({ path }) => path), ...afterwards]);
      await node.run(['systemctl', 'daemon-reload']);
      await node.run(['systemctl', 'reset-failed']);
    },
  };
}

/**
 * goconserver as xCAT uses it. It connects every console that it has stored as soon as it starts, answers on two ports, and ends with code
 * 1 at an ordinary stop. systemd does not restart it.
 */
export const goconserver = standIn(
  [
    {
      path: '/usr/bin/goconserver',
      mode: 0o755,
      text: `#!/usr/bin/python3
import contextlib, select, signal, socket, subprocess, sys
held = [socket.create_server(('', port)) for port in (12429, 12430)]
signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
signal.signal(signal.SIGHUP, lambda *_: None)
sessions = []
for line in open('/var/lib/goconserver/consoles'):
    with contextlib.suppress(OSError):
        sessions.append(subprocess.Popen(line.split(), stdin=subprocess.PIPE))
while True:
    for server in select.select(held, [], [])[0]:
        with contextlib.suppress(OSError), server.accept()[0] as client:
            client.settimeout(1)
            client.recv(4096)
            client.sendall(b'connected; type ^Ec? for help\\n')
`,
    },
    {
      path: '/usr/bin/congo',
      mode: 0o755,
      text: '#!/bin/bash\nexec 3<>/dev/tcp/127.0.0.1/12430 && echo "$2" >&3 && cat <&3\n',
    },
    { path: '/etc/goconserver/server.conf', text: 'global:\n  host: 127.0.0.1\n' },
    { path: '/var/lib/goconserver/consoles', text: '' },
    {
      path: '/etc/systemd/system/goconserver.service',
      text: `[Service]
ExecStart=/usr/bin/goconserver
ExecReload=/bin/kill -HUP $MAINPID
KillMode=process
[Install]
WantedBy=multi-user.target
`,
    },
  ],
  ['/etc/goconserver', '/var/lib/goconserver', '/etc/logrotate.d/goconserver'],
);

/** The log of the NFS stand-ins: one line per call, with the state at that moment. */
export const nfsLog = '/run/nfs.log';

/**
 * The NFS server of Debian: its unit, which has no process, its mountd, exportfs and its table. The port is held from outside
 * the unit, as the kernel does.
 */
export const nfsServer = standIn(
  [
    {
      path: '/usr/sbin/exportfs',
      mode: 0o755,
      text: `#!/bin/sh
mkdir -p /var/lib/nfs
touch /var/lib/nfs/etab
clients=$(nft list tables | grep -q xcatha_nfs_ && echo held || echo served)
echo "exportfs $* (/install is $(readlink -f /install), clients are $clients)" >>${nfsLog}
case "$1" in
  -r|-ra) sed -n 's/^\\(\\/[^ ]*\\) \\([^(]*\\)(.*/\\1\\t\\2(rw,sync)/p' /etc/exports >/var/lib/nfs/etab ;;
  -au) : >/var/lib/nfs/etab ;;
  -u) grep -v "^\${2#*:}	" /var/lib/nfs/etab >/run/etab; cat /run/etab >/var/lib/nfs/etab ;;
esac
for path in $(cut -f1 /var/lib/nfs/etab); do
  [ -e "$path" ] || { echo "exportfs: Failed to stat $path: No such file or directory" >&2; exit 1; }
done
`,
    },
    {
      path: '/etc/systemd/system/nfs-server.service',
      text: `[Unit]
Wants=nfs-mountd.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStartPre=-/usr/sbin/exportfs -r
ExecStart=/bin/sh -c 'echo start as $$(hostname) >>${nfsLog}'
ExecStart=/usr/bin/systemd-run --quiet --unit=kernel-nfsd /usr/bin/python3 -m http.server 2049
ExecStop=/bin/sh -c 'echo stop >>${nfsLog}'
ExecStop=/usr/bin/systemctl stop kernel-nfsd
ExecStopPost=/usr/sbin/exportfs -au
[Install]
WantedBy=multi-user.target
`,
    },
    {
      path: '/etc/systemd/system/nfs-mountd.service',
      text: '[Unit]\nBindsTo=nfs-server.service\n[Service]\nExecStart=/bin/sleep infinity\n',
    },
  ],
  [
    ...[nfsLog, '/var/lib/nfs', '/etc/exports', '/run/systemd/system/nfs-server.service.d'],
    ...['exports', 'clients'].map((name) => `${sharedDirectory}/.xcatha/luggage/nfs-${name}.json`),
  ],
);
