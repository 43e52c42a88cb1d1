import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { test } from 'tap';
import { optionTable } from '../../lib/options';
import { unlistedDirectives } from '../platform/directives';
import { unlistedInScript, unlistedInSource } from '../platform/scan';
import { sourceTree } from './support';

// What the shipped files run and write must be in the lists of test/platform, and so be known to exist on the oldest platforms.

/** The programs that get a file's options, where the file does not name them itself. */
const passesOptionsTo: Readonly<Record<string, string>> = {
  'lib/cluster/state/status.ts': 'crm_mon',
  'lib/commands/daemons/resume-monitors.ts': 'crm_mon',
  'lib/commands/daemons/retry.ts': 'crm_mon',
  'lib/cluster/state/retry-conditions.ts': 'crm_mon',
  'lib/resources/database/postgresql/provision.ts': 'psql',
  'lib/resources/database/postgresql/server.ts': 'psql',
  'lib/resources/database/mariadb/dumps.ts': 'mariadb mariadb-dump',
  'lib/resources/database/postgresql/dumps.ts': 'psql',
  'lib/resources/database/tables/mariadb.ts': 'mariadb mariadb-dump',
  'lib/resources/database/tables/postgresql.ts': 'psql',
  'lib/features/drbd/steps.ts': 'mkfs.ext4 mkfs.xfs',
  'lib/host/programs/apache.ts': 'httpd',
  'lib/resources/services/xcatd/before-command.ts': 'crm_mon',
  'lib/resources/vip/predecessors.ts': 'crm_mon',
  'lib/readiness/facts.ts': 'httpd',
};

/** Words that look like a program, an option or a directive, and that xcatha neither runs nor writes. */
const notUsed: Readonly<Record<string, string>> = {
  // xcatha's own arguments.
  'lib/commands/cli/command.ts': '--version',
  'lib/commands/daemons/internal-commands.ts': '--now --once',
  'lib/features/drbd/preflight.ts': '--drbd-address --fstype --mount-options',
  'lib/inspection/facts/needed-names.ts': '--fence',
  'lib/readiness/comparison/facts.ts': 'compare --now',
  'lib/readiness/comparison/source-watch.ts': 'compare --now',
  'lib/resources/services/packaged-files/schedule.ts': 'packages without-images',
  'lib/resources/services/xcatd/flush-hook.ts': '--once',
  // Text for the administrator.
  'lib/host/network/firewalld.ts': '--add-port= --add-service=',
  'lib/commands/setup/steps/data.ts': '--delete',
  // What xcatha only reads or looks for.
  'lib/host/storage/boot-mounts.ts': 'What=',
  'lib/host/storage/drbd-configuration.ts': '-a -i -t --fencing-attribute --master-id --timeout',
  'lib/readiness/facts.ts': 'true',
  'lib/resources/services/dhcp/node-interfaces.ts': 'brctl',
  'lib/resources/services/tftp.ts': '-4',
  'lib/inspection/rules/host.ts': 'NTPSynchronized=yes',
  'lib/xcat/database-servers.ts': 'pg_ctlcluster',
  // Values.
  'lib/commands/sync/remote.ts': 'BatchMode=yes ConnectTimeout=15 ServerAliveInterval=15',
  'lib/cluster/fencing/plan.ts': '-1',
};

const ownOptions = Object.values(optionTable).flatMap(({ flags }) => flags.match(/(?<!\w)--?\w[\w-]*/g) ?? []);

function filesIn(folder: string): string[] {
  return readdirSync(join(sourceTree, folder), { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name));
}

function read(file: string): string {
  return readFileSync(join(sourceTree, file), 'utf8');
}

test('the source uses only listed programs, options and directives', async (t) => {
  const files = ['agents', 'lib'].flatMap(filesIn).filter((file) => file.endsWith('.ts') && file !== 'lib/options.ts');
  const unlisted = files.flatMap((file) =>
    unlistedInSource(read(file), passesOptionsTo[file], ownOptions)
      .filter((word) => !notUsed[file]?.split(' ').includes(word))
      .map((word) => `${file}: ${word}`),
  );
  t.strictSame(unlisted, [], 'see "Running another program" in CONTRIBUTING.md');
});

test('the shipped units use only listed directives, programs and options', async (t) => {
  for (const file of filesIn('packaging/units')) {
    const commands = read(file).match(/(?<=^Exec\w+=-?).*/gm) ?? [];
    t.strictSame([...unlistedDirectives(read(file)), ...unlistedInScript(commands.join('\n'))], [], basename(file));
  }
});

test('the script for pcs uses only listed options', async (t) => {
  const [template = ''] = filesIn('crm-templates').filter((file) => file.includes('pcs'));
  t.strictSame(unlistedInScript(read(template)), []);
});

test('the scan detects unlisted programs, options and directives', async (t) => {
  const cases = {
    "run('umount', [`--namespace=${pid}`, '--lazy'])": ['umount --namespace='],
    "const inside = ['--namespace=1']; run('umount', inside)": ['--namespace=1'],
    "run('umount', ['--json']); run('wipefs', ['--json'])": ['umount --json'],
    "run('lsns', [])": ['lsns'],
    "storage.run(['/usr/bin/lsattr', path])": ['lsattr'],
    "work('chrt', '-o')": ['chrt', '-o'],
    "systemctl(['freeze', unit])": ['systemctl freeze'],
    "run('systemctl', ['show', '--property=Id,FreezerState'])": ['systemctl --property=Id,FreezerState'],
    "run('journalctl', ['--output=short-delta'])": ['journalctl --output=short-delta'],
    "const lines = ['Restart=always', 'Type=exec', `[Service]\\nRestartSteps=${steps}`]": [
      'Type=exec',
      'RestartSteps=',
    ],
    "run('timeout', ['--signal=INT', '1', 'arping', '-D'])": [],
  };
  for (const [source, unlisted] of Object.entries(cases)) t.strictSame(unlistedInSource(source), unlisted, source);
  t.strictSame(unlistedInScript('/usr/bin/env systemctl --quiet --when=now stop x'), ['systemctl --when=now']);
  t.strictSame(unlistedInScript('/usr/bin/lsns'), ['lsns']);
  t.strictSame(unlistedDirectives('[Unit]\nNice=5\n[Service]\nNice=5\nExitType=main\n'), ['Nice=5', 'ExitType=main']);
});
