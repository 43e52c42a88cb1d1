import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { Test } from 'tap';

// Two hosts as directories, on which a real shell runs a printed line. Its absolute paths are moved into the host's directory, and PATH
// has only the programs below, so that nothing can reach this machine's own files.

const realPrograms =
  'basename cat cp cut date dd grep ls mkdir mktemp mv rm rsync sed sh sort stat tar touch wipefs'.split(' ');

/** Programs that change the cluster or the host. Their calls are only recorded. */
const recorded = 'cibadmin crm find groupmod mount restorexCATdb stonith_admin usermod'.split(' ');

const record = 'echo "$HOST: $(basename "$0") $*" >>"$TOP/calls"';

const standIns: Readonly<Record<string, string>> = {
  ...Object.fromEntries(recorded.map((name) => [name, record])),
  crm_attribute: 'cat "$TOP/state/$4"',
  crm_node: `case $1 in --name) echo "$HOST" ;; --partition) cat "$TOP/state/members" ;; *) ${record} ;; esac`,
  crm_resource: 'cat "$TOP/state/resources$1"',
  drbdadm: `case $1 in status | dstate) cat "$TOP/$HOST/drbd-$1" ;; *) ${record} ;; esac`,
  getent: 'grep "^$2:" "$TOP/$HOST/etc/$1"',
  nodels: 'xcatha-failover --is-active && cat "$TOP/state/nodelist"',
  nodestat: 'cat "$TOP/state/nodestat"',
  rpower: `xcatha-failover --is-active && ${record}`,
  ssh: `[ "$1" = -n ] && shift; from=$HOST; export HOST="$1"; shift
    exec sh -c "$(printf %s "$*" | sed "s|$TOP/$from/|$TOP/$HOST/|g")"`,
  systemctl: 'grep -x active "$TOP/$HOST/unit-$2"',
  xcatconfig: `${record}; echo "made by $$" >"$TOP/$HOST/etc/xcat/ca.pem"; touch "$TOP/$HOST/etc/xcat/site.sqlite"`,
  'xcatha-failover': '[ "$(cat "$TOP/state/active")" = "$HOST" ]',
};

/** mn1 is active. /install is a link into the shared directory there, and the host's own directory on mn2. */
export class Hosts {
  readonly top = fs.mkdtempSync(join(tmpdir(), 'printed-'));

  constructor(t: Test) {
    t.teardown(() => fs.rmSync(this.top, { recursive: true }));
    const directories = [
      'real',
      'shared/install',
      ...['mn1', 'mn2'].flatMap((host) => [`${host}/own`, `${host}/root`]),
    ];
    for (const directory of directories) fs.mkdirSync(this.path(directory), { recursive: true });
    const env = { PATH: '/usr/bin:/bin:/usr/sbin:/sbin' };
    const link = 'cd "$0" && for name; do ln -s "$(command -v "$name")" "$name" || exit; done';
    execFileSync('sh', ['-c', link, this.path('real'), ...realPrograms], { env });
    for (const [name, script] of Object.entries(standIns)) this.standIn(name, script);
    this.write({ calls: '', 'state/members': 'mn1 mn2 \n' });
    this.activate('mn1');
  }

  path(name: string): string {
    return join(this.top, name);
  }

  write(files: Readonly<Record<string, string>>): void {
    for (const [name, text] of Object.entries(files)) {
      fs.mkdirSync(dirname(this.path(name)), { recursive: true });
      fs.writeFileSync(this.path(name), text);
    }
  }

  link(name: string, target: string): void {
    fs.rmSync(this.path(name), { force: true });
    fs.mkdirSync(dirname(this.path(name)), { recursive: true });
    fs.symlinkSync(this.path(target), this.path(name));
  }

  standIn(name: string, script: string): void {
    this.write({ [`bin/${name}`]: `#!/bin/sh\n${script}\n` });
    fs.chmodSync(this.path(`bin/${name}`), 0o755);
  }

  activate(active: string): void {
    this.write({ 'state/active': active });
    for (const host of ['mn1', 'mn2']) {
      this.link(`${host}/shared`, 'shared');
      fs.rmSync(this.path(`${host}/install`), { force: true });
      // rsync treats a relative link within its tree like the directory that a passive host has there.
      fs.symlinkSync(host === active ? this.path('shared/install') : 'own', this.path(`${host}/install`));
    }
  }

  /** Runs a line on a host. */
  paste(host: string, line: string) {
    // rsync -R sends the part after "/./".
    const local = line
      .replace(/(?<=[ ='"])\/(?=(dev\/sd|etc|install|proc|root|run|var)|(?= ))/g, `${this.path(host)}/./`)
      .replace(/(?<= (mn\d):)\//g, (_slash, other) => `${this.path(other)}/`);
    const PATH = `${this.path('bin')}:${this.path('real')}`;
    const env = { PATH, HOST: host, TOP: this.top, HOME: this.path(`${host}/root`) };
    const { status, stdout, stderr } = spawnSync('/bin/sh', ['-c', local], {
      env,
      cwd: this.path(host),
      encoding: 'utf8',
    });
    return { status, output: stdout + stderr };
  }

  /** The content of every file, including the recorded calls. */
  files(): Record<string, string> {
    const below = (directory: string): [string, string][] =>
      fs.readdirSync(this.path(directory), { withFileTypes: true }).flatMap((entry) => {
        const name = join(directory, entry.name);
        if (entry.isDirectory()) return name === 'bin' ? [] : below(name);
        return entry.isFile() ? [[name, fs.readFileSync(this.path(name), 'latin1')]] : [];
      });
    return Object.fromEntries(below('.'));
  }
}
