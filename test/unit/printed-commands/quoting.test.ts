import { execFileSync } from 'node:child_process';
import { chmodSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { rsyncPaths } from '../../../lib/changes/transfer/plan-lines';
import { parseFenceArg } from '../../../lib/cluster/fencing/request';
import { retireCommand } from '../../../lib/cluster/state/retired';
import { failureFrom, sourceTree } from '../support';
import { unquotedInsertions } from './insertions';
import { sourceFiles } from './scan';

/** What may be inserted without quotes although the scan cannot tell, by the reason and then by file. */
const exceptions: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>> = {
  'it is shell text already': {
    'lib/commands/check/stuck-boots.ts': ['range'],
    'lib/commands/setup/kept-address/boot-advice.ts': ['change'],
    'lib/commands/setup/steps/copy-back.ts': ['rsyncPaths'],
    'lib/commands/setup/steps/data.ts': ['flags.join', 'rsyncPaths'],
    'lib/inspection/rules/netmask.ts': ['options.join'],
    'lib/findings/remedy.ts': ['test', 'command', 'paths', 'refusalCommand'],
    'lib/readiness/comparison/schedules.ts': ['command'],
    'lib/xcat/references/running-nodes.ts': ['file', 'scripts', 'targets', 'texts.join'],
  },
  'it is one of our own words, or a number': {
    'lib/cluster/change/agent-run.ts': ['name', 'agentFile', 'action'],
    'lib/commands/backup/tables/steps.ts': ['program'],
    'lib/commands/check/stuck-boots.ts': ['earlyBootStatuses.join'],
    'lib/commands/cli/change-runner.ts': ['session.program'],
    'lib/commands/cli/check-differences.ts': ['ids.join'],
    'lib/commands/setup/steps/join.ts': ['timer'],
    'lib/commands/setup/steps/services.ts': ['tracker', 'dhcp'],
    'lib/features/drbd/prerequisites.ts': ['name', 'block', 'propertySets.drbd'],
    'lib/features/shares/retire.ts': ['propertySets.retiredShares'],
    'lib/inspection/facts/node-differences.ts': ['add', 'wanted', 'test', 'own', 'give', 'change'],
    'lib/inspection/rules/cluster.ts': ['missing.join', 'dead'],
    'lib/inspection/rules/fencing.ts': ['name', 'last.index + 1'],
    'lib/inspection/rules/netmask.ts': ['present', 'networkAddress', 'dottedMask'],
    'lib/inspection/rules/services.ts': ['enabled.join', 'running.join', 'units.join'],
    'lib/inspection/rules/storage.ts': ['change'],
    'lib/inspection/rules/upgrades.ts': ['packages.join', 'prefixes.join'],
    'lib/inspection/rules/vip.ts': ['setting'],
    'lib/resources/database/mariadb/server.ts': ['mariadbProgram', 'statement'],
    'lib/resources/services/actions/unfinished-start.ts': ['service.units[0]'],
  },
  'it is the validated name of a node, resource, unit or database, or an address': {
    'lib/cluster/state/storage.ts': ['mounts[0]?.[0]'],
    'lib/features/units/checks.ts': ['name'],
    'lib/features/units/steps.ts': ['disabled'],
    'lib/inspection/rules/group.ts': ['told ?? mounted[0]?.[0]'],
    'lib/inspection/rules/names.ts': ['virtual'],
    'lib/inspection/rules/node-mismatches.ts': ['given', 'omitted.join', 'manifest.database'],
    'lib/inspection/rules/service-nodes.ts': ['range'],
    'lib/inspection/rules/takeover-obstacles.ts': ['name'],
    'lib/readiness/comparison/state-findings.ts': ['route.to', 'route.via'],
    'lib/readiness/rules.ts': ['name'],
  },
  'it is not part of a command for a shell': {
    'lib/commands/backup/restore/plan.ts': ['directory'],
    'lib/commands/setup/steps/attributes.ts': ['path'],
    'lib/commands/setup/steps/copy-back.ts': ['now'],
    'lib/features/units/steps.ts': ['removal'],
    'lib/resources/services/service.ts': ['words.join'],
  },
};

test('what is inserted into a printed command is quoted with shellWord, unless it cannot need quotes', async (t) => {
  const unquoted = sourceFiles
    .filter((file) => !file.startsWith('packaging/'))
    .flatMap((file) => {
      const allowed = Object.values(exceptions).flatMap((byFile) => byFile[file] ?? []);
      const found = unquotedInsertions(readFileSync(join(sourceTree, file), 'utf8'));
      return found.filter((text) => !allowed.includes(text)).map((text) => `${file}: ${text}`);
    });
  t.strictSame(unquoted, []);
});

test('the scan finds unquoted values in commands and in sentences, and no others', async (t) => {
  const scan = (source: string) => unquotedInsertions(source.replaceAll('#{', '${'));
  t.strictSame(scan('({ command: `unknown #{shellWord(a)} #{b} #{node}` })'), ['b']);
  t.strictSame(scan('`#{a} is open: chmod 600 #{b}`'), ['b']);
  t.strictSame(scan('const line = `x #{a}`; onlyIf(`[ -e #{line} ]`, `y #{b}`, `no #{c}`)'), ['a', 'b']);
  t.strictSame(scan('const word = shellWord(a); `rm #{word}`'), []);
  t.strictSame(scan('`cannot find the file #{a}`'), []);
});

const awkwardName = `it's $HOME (new); *`;

test('the chmod for a secret file runs as printed', async (t) => {
  const file = join(t.testdir(), awkwardName);
  writeFileSync(file, 'Secret1');
  chmodSync(file, 0o644);
  const { message } = await failureFrom(() => parseFenceArg(`mn1=fence_x:password=@${file}`));
  execFileSync('sh', ['-c', message.slice(message.indexOf('chmod 600'))]);
  t.equal(statSync(file).mode & 0o777, 0o600);
});

test('the command that retires a path gets it as one argument', async (t) => {
  const command = retireCommand({ shares: [`/srv/${awkwardName}`], units: ['slurmctld'] });
  const words = execFileSync('sh', ['-c', `printf '%s\\n' ${command}`], { encoding: 'utf8' });
  t.equal(words, `xcatha-setup\nretire\n--share\n/srv/${awkwardName}\n--unit\nslurmctld\n`);
});

test("a plan's rsync has quotes only where a path needs them", async (t) => {
  t.equal(rsyncPaths('/srv/my data', '/shared/srv/my data'), "'/srv/my data/' '/shared/srv/my data/'");
  t.equal(rsyncPaths('/srv/data', '/shared/srv/data'), '/srv/data/ /shared/srv/data/');
});
