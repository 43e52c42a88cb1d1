import { spawnSync } from 'node:child_process';
import { test } from 'tap';
import { describeResults } from '../../../../lib/commands/cli/check';
import { layOutCommand } from '../../../../lib/findings/command-layout';
import { countedList, mergeFindings, warning } from '../../../../lib/findings/finding';
import { commandLines, remedySteps } from '../../../../lib/findings/remedy';
import { render, wrap } from '../../../../lib/findings/render';
import { bindConflictFinding, serviceChecks } from '../../../../lib/inspection/rules/services';
import { maskKeys } from '../../../../lib/ocf/secrets';
import { pendingComparisonResult } from '../../../../lib/readiness/judge';
import { unwrapped } from '../../printed';
import { defects } from './defects';
import { checked, goodFacts, passiveFacts } from './samples';

const file = { write: () => {}, interactive: false, colour: false, columns: 80 };
const narrow = { ...file, interactive: true, columns: 60 };

/** A program with an option, a subcommand, a path or a setting. Its mere name is no command. */
const commandInProse = new RegExp(
  [
    '\\b(systemctl|dnf|apt-get|drbdadm|nmcli|hostnamectl|chronyc) (start|stop|restart|status|enable|disable|install|adjust|connect|dump|general|set-hostname|tracking|makestep)\\b',
    '\\b(crm|pcs) (resource|configure|node|property|constraint|stonith|cluster) ',
    '\\b(journalctl|chdef|chtab|mount|umount|mkdir|sysctl|findmnt|du|crm_\\w+|cibadmin|stonith_admin|corosync-\\w+|firewall-cmd|rsync) (-|/)',
    '\\brun (xcatha-failover|xcatha-setup (rollback|retire|--)|makedns|makedhcp|updatenode)',
    '\\b(ip route|chmod|setenforce) ',
    'to do: hostname ',
    '\\[object ',
  ].join('|'),
);

/** The lines of a step's commands, without their indentation. */
function linesOf(step, shell): string[] {
  if (step.isFileLine) return [step.command];
  return commandLines(step, shell).flatMap((command) => layOutCommand(command, 80).map((line) => line.trimStart()));
}

async function* samples() {
  for (const { id, evidence, look, edits, on } of defects) {
    const good = await (on === 'passive' ? passiveFacts : goodFacts)({}, edits);
    yield { name: `${id}: ${evidence}`, results: checked({ ...good, ...look?.(good) }) };
  }
}

test("for every check's sample fault, prose is wrapped, each command stands alone, and nothing is said twice", async (t) => {
  const faults: string[] = [];
  let commandCount = 0;
  for await (const { name, results } of samples()) {
    const commands = results.flatMap(({ remedy = '', shell }) =>
      remedySteps(remedy).flatMap((step) => (typeof step === 'string' ? [] : linesOf(step, shell))),
    );
    commandCount += commands.length;
    for (const [terminal, width] of [
      [file, 100],
      [narrow, 60],
    ] as const) {
      const text = describeResults(results, terminal, 'found');
      const lines = text.split('\n');
      const isCommand = (line: string) => commands.includes(line.trimStart());
      // A single word, such as a path, is not broken, and its options stay with it.
      const isUnbreakable = (line: string) => /^ *(found: |to do: |note: +|- )?\S+( -\S*)*$/.test(line);
      const prose = lines.filter((line) => !isCommand(line));
      const found = [
        ...commands.filter((one) => !lines.some((line) => line.trimStart() === one)).map((one) => `not alone: ${one}`),
        ...prose.filter((line) => line.length > width && !isUnbreakable(line)).map((line) => `too wide: ${line}`),
        ...(commandInProse.exec(unwrapped(prose.join('\n')))?.slice(0, 1) ?? []).map((one) => `in prose: ${one}`),
      ];
      faults.push(...found.map((fault) => `${name}: ${fault}`));
    }
    const said = describeResults(results, { ...narrow, columns: 9999 }, 'found').match(/(?<=found: )(?!see ).*/g) ?? [];
    faults.push(...said.filter((one, at) => said.indexOf(one) < at).map((one) => `${name}: twice: ${one}`));
  }
  t.strictSame(faults, []);
  t.ok(commandCount > 100, `${commandCount} commands were seen`);
});

test('each part of a merged finding is printed with its own advice, and a list with one line per item', async (t) => {
  const files = warning(countedList('files differ', ['/a differs', '/b differs']), { host: 'mn1', command: 'cp a b' });
  const merged = mergeFindings(files, warning('x is off', 'start it'), warning('y is off', 'start it'), files);
  t.equal(merged.evidence, '/a differs and /b differs; x is off; y is off');
  t.strictSame(render(merged, { label: '  found: ' }), [
    '  found: 2 files differ:',
    '         - /a differs',
    '         - /b differs',
    '  to do: on mn1:',
    '           cp a b',
    '  found: x is off',
    '  found: y is off',
    '  to do: start it',
  ]);
});

test('wrapping breaks no path, and keeps an option with its program', async (t) => {
  const path = '/a-long-directory'.repeat(3);
  t.strictSame(wrap(`see ${path} and then ask the nice crm_mon -1 about it`, '> ', 32), [
    '> see',
    `  ${path}`,
    '  and then ask the nice',
    '  crm_mon -1 about it',
  ]);
});

test('the readiness check refers to another check that reports the same fault, instead of repeating it', async (t) => {
  const printedFor = async (node: string, id: string, changes = {}) => {
    const reasons = [{ ...warning('the verdict says so', 'repair it'), id }];
    const readiness = [{ node, state: 'not-ready', ageSeconds: 12, reasons, remarks: [] }];
    const results = checked(await goodFacts({ readiness, ...changes }));
    t.match(results.find((one) => one.id === 'nodes-ready').evidence, 'the verdict says so', 'JSON has all of it');
    return describeResults(results, file, 'found');
  };
  const good = await goodFacts();
  const [here, other] = ['mn2', 'mn1'];
  const differing = defects.find(({ id }) => id === 'nodes-files').look(good);
  const noDump = { backupSchedule: { known: { jobs: [], usesTimer: false } } };
  t.match(
    await printedFor(other, 'nodes-files', differing),
    /is not ready \(tested 12 s ago\):\n +see nodes-files\n\n/,
  );
  t.match(await printedFor(here, 'database-dump', noDump), /ago\):\n +see database-dump\n/);
  t.match(await printedFor(other, 'nodes-files'), 'the verdict says so', 'this node does not see it');
  t.match(await printedFor(other, 'database-dump', noDump), 'the verdict says so', 'it is about the other node');
});

test('the readiness check shows all advice of a verdict', async (t) => {
  const differing = mergeFindings(warning('/etc/a differs', ['copy it', 'or ignore it']));
  const [overdue] = pendingComparisonResult(['no report'], 86_400, 0).reasons;
  for (const [reason, advice] of [
    [{ ...differing, id: 'nodes-files' }, /copy it.*or ignore it/],
    [overdue, /on both nodes, and see:? journalctl -u xcatha-compare/],
  ]) {
    const readiness = [{ node: 'mn1', state: 'not-ready', ageSeconds: 12, reasons: [reason], remarks: [] }];
    const result = checked(await goodFacts({ readiness })).find(({ id }) => id === 'nodes-ready');
    for (const text of [result.advice, unwrapped(describeResults([result], file, 'found'))]) t.match(text, advice);
  }
});

test('a key is masked wherever the line breaks', async (t) => {
  const text = "named rejects its configuration: /etc/named.conf:12: unknown option 'qZxTkw7'";
  t.notMatch(maskKeys(text), 'qZxTkw7');
  const leaks = [30, 40, 50, 60, 70].filter((width) => maskKeys(wrap(text, '', width).join('\n')).includes('qZxTkw7'));
  t.strictSame(leaks, []);
});

test('a subcommand stays with its program', async (t) => {
  t.strictSame(wrap('to go on, run xcatha-setup check', '', 28), ['to go on, run', 'xcatha-setup check']);
  t.strictSame(wrap('run xcatha-setup'), ['run xcatha-setup']);
});

test('the zones are made anew only for a chroot in the site table, and also before the first set-up', async (t) => {
  const [, condition, remake] = remedySteps(bindConflictFinding(['named-chroot']).remedy).slice(-3);
  t.match(condition, /^only if site\.bindconf/);
  const programs = 'cp() { :; }; mktemp() { :; }; makedns() { echo made; }';
  const run = (xcatd: string) =>
    spawnSync('sh', ['-c', `${programs}; systemctl() { ${xcatd}; }; ${remake.command}`], {
      encoding: 'utf8',
      env: { PATH: '/usr/bin:/bin' },
    }).stdout;
  t.equal(run('true'), 'made\n');
  t.match(run('false'), /^not done/);
});

test('a fault that the readiness check refers to is printed by the check that it names', async (t) => {
  const units = { known: [{ unit: 'xcatd', enabled: true, running: false }] };
  const { severity, evidence, effect, remedy, parts } = serviceChecks[0].judge(await goodFacts({ units }));
  const reasons = [{ severity, evidence, effect, remedy, parts, id: 'services-at-boot' }];
  const readiness = [{ node: 'mn2', state: 'not-ready', ageSeconds: 12, reasons, remarks: [] }];
  const printed = describeResults(checked(await goodFacts({ units, readiness })), file, 'found');
  t.match(printed, /see services-at-boot\n[\s\S]*^ +systemctl disable xcatd$/m);
  t.notMatch(printed, 'see nodes-ready');
});

test('a timer of unknown state is not reported as stopped, and hides no obstacle to the comparison', async (t) => {
  const { comparison } = await goodFacts();
  const reporting = async (changes: object) => {
    const facts = await goodFacts({ comparison: { known: { ...comparison.known, timerRuns: undefined, ...changes } } });
    return checked(facts).find(({ id }) => id === 'nodes-reporting');
  };
  t.match(await reporting({}), { state: /^(unknown|skipped)$/, evidence: /systemd does not say/ });
  t.match(await reporting({ timerRuns: false }), { state: 'warning', evidence: /does not run/ });
  t.match(await reporting({ own: undefined }), { evidence: /key/ });
});

test('a comparison that rests on an earlier reading of the tables is not reported as complete', async (t) => {
  const { comparison } = await goodFacts();
  const reporting = async (tablesError?: string) => {
    const facts = await goodFacts({ comparison: { known: { ...comparison.known, tablesError } } });
    return checked(facts).find(({ id }) => id === 'nodes-reporting');
  };
  t.match(await reporting('tabdump routes: no answer'), { severity: 'unknown', evidence: /outdated.*tabdump routes/ });
  t.match(await reporting(), { severity: 'ok' });
});
