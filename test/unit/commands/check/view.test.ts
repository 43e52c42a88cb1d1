import { test } from 'tap';
import { worstExitCode } from '../../../../lib/commands/check/inspect';
import { describeResults, resultsAsJson } from '../../../../lib/commands/cli/check';
import type { Terminal } from '../../../../lib/commands/cli/terminal';
import { type Remedy, remedy, remedyText } from '../../../../lib/findings/remedy';
import { checked, goodFacts } from './samples';

const plain: Terminal = { write: () => {}, interactive: false, colour: false, columns: 80 };

test('by default, check prints only warnings and problems with their evidence and advice, and the totals', async (t) => {
  const results = checked(
    await goodFacts({ backupSchedule: { known: { jobs: [], usesTimer: false } }, xcatd: { why: 'xcatd hangs' } }),
  );
  const lines = describeResults(results, plain, 'found')
    .split('\n')
    .filter((line) => !/^ {18}/.test(line));
  t.match(lines, [
    'the database',
    /^ {2}warning {2}database-dump /,
    /^ {11}found: /,
    /^ {11}to do: /,
    'xCAT',
    /^ {2}problem {2}xcatd-answers /,
    /^ {11}found: xcatd hangs$/,
    /^ {11}to do: see xcat-services in \/usr\/share\/doc\//,
    '',
    /^\d+ checks: 1 problem, 1 warning, \d+ skipped, \d+ ok$/,
    '',
  ]);
  t.match(describeResults(checked(await goodFacts()), plain, 'found'), /^\d+ checks: \d+ skipped, \d+ ok\n$/);
});

test('--all prints one line for each check, and --verbose adds the evidence', async (t) => {
  const results = checked(
    await goodFacts({ backupSchedule: { known: { jobs: [], usesTimer: false } }, xcatd: { why: 'xcatd hangs' } }),
  );
  const lines = describeResults(results, plain, 'all').split('\n');
  for (const { id } of results) t.equal(lines.filter((line) => line.includes(` ${id} `)).length, 1, id);
  const at = lines.findIndex((line) => line.startsWith('  problem  xcatd-answers '));
  t.match(lines.slice(at + 1, at + 3), [
    /^ {11}found: xcatd hangs$/,
    /^ {11}to do: see xcat-services in \/usr\/share\/doc\//,
  ]);
  t.equal(lines.filter((line) => line.includes('found: ')).length, 2, 'checks that pass show no evidence');
  t.match(lines.at(-2), /^\d+ checks: 1 problem, 1 warning, \d+ skipped, \d+ ok$/);
  const verbose = describeResults(results, plain, 'evidence');
  t.match(verbose, /group-storage .*\n {11}found: the cluster does not mount the directory\n/);
  t.ok(verbose.split('found: ').length > results.length);
});

test('the output is coloured only if the terminal supports it', async (t) => {
  const results = checked(await goodFacts({ backupSchedule: { known: { jobs: [], usesTimer: false } } }));
  t.notMatch(describeResults(results, plain, 'evidence'), /\x1b/);
  t.match(describeResults(results, { ...plain, colour: true }, 'found'), /\x1b\[33mwarning \x1b\[0m database-dump/);
});

test('--json prints an array with one object per check', async (t) => {
  const facts = await goodFacts();
  const results = checked(facts);
  const rows = JSON.parse(resultsAsJson(results, facts)) as Record<string, string>[];
  t.equal(rows.length, results.length);
  for (const row of rows) t.same(Object.keys(row), ['id', 'group', 'state', 'evidence', 'advice']);
});

test('advice uses the syntax of the installed cluster shell', async (t) => {
  const wordsOf = async (shells: Record<string, boolean>) => {
    const good = await goodFacts(
      {},
      { mon: (text) => text.replace('maintenance-mode="false"', 'maintenance-mode="true"') },
    );
    const tools = { known: { ...('known' in good.tools ? good.tools.known : {}), ...shells } };
    return checked({ ...good, tools }).find(({ id }) => id === 'cluster-in-charge')?.advice;
  };
  t.match(await wordsOf({ crm: true, pcs: true }), /, crm configure property maintenance-mode=false$/);
  t.match(await wordsOf({ crm: false, pcs: true }), /, pcs property set maintenance-mode=false$/);
  t.match(await wordsOf({ crm: false, pcs: false }), /, crm configure/);
  const all: [Remedy, string, string][] = [
    [remedy`then ${{ cleanup: 'g' }}`, 'then crm resource cleanup g', 'then pcs resource cleanup g'],
    [{ endMaintenance: 'g' }, 'crm resource maintenance g off', 'pcs resource meta g maintenance=false'],
    [{ start: 'g' }, 'crm resource start g', 'pcs resource enable g'],
    [
      { setParameter: { resource: 'r', name: 'a', value: 'b' } },
      'crm resource param r set a b',
      'pcs resource update r a=b',
    ],
    [{ setParameter: { resource: 'r', name: 'a' } }, 'crm resource param r delete a', 'pcs resource update r a='],
    [
      { ban: { resource: 'f', node: 'n' } },
      'crm configure location l-f f -inf: n',
      'pcs constraint location f avoids n',
    ],
    [{ unstandby: 'mn1' }, 'crm node online mn1', 'pcs node unstandby mn1'],
    [{ endNodeMaintenance: 'mn1' }, 'crm node ready mn1', 'pcs node unmaintenance mn1'],
    [{ move: 'g' }, 'crm resource move g force', 'pcs resource move g'],
    [{ stop: 'g' }, 'crm resource stop g', 'pcs resource disable g'],
    [
      { removeFromGroup: { group: 'g', resource: 'a' } },
      'crm configure modgroup g remove a',
      'pcs resource group remove g a',
    ],
    ['/srv/crm status', '/srv/crm status', '/srv/crm status'],
  ];
  for (const [given, crm, pcs] of all) t.same([remedyText(given, 'crm'), remedyText(given, 'pcs')], [crm, pcs]);
});

test('the worst result determines the exit code', async (t) => {
  t.equal(worstExitCode(['ok', 'skipped']), 0);
  t.equal(worstExitCode(['ok', 'unknown']), 1);
  t.equal(worstExitCode(['warning', 'ok']), 1);
  t.equal(worstExitCode(['warning', 'problem', 'ok']), 2);
});

test('advice for a check that passes is labelled as a note', async (t) => {
  const row = {
    id: 'x',
    group: 'host',
    title: 'x',
    state: 'ok',
    evidence: '',
    advice: 'a',
    severity: 'ok',
    remedy: 'a',
  } as const;
  t.match(describeResults([row], plain, 'found'), /^ {11}note: {2}a$/m);
});
