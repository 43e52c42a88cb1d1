import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { test } from 'tap';
import { run } from '../../../../lib/host/programs/run';
import { exitReasons } from '../../../../lib/ocf/exit-reasons';
import { type DatabaseFacts, diagnoseDatabase, diagnosisTable } from '../../../../lib/resources/database/diagnosis';
import { riskySettings } from '../../../../lib/resources/database/server-kind';
import { sourceTree } from '../../support';

const evidence = ['db-down', 'db-hung', 'db-disk-full', 'db-silent'];
const unanswered = ['db-waits', 'db-starting'];
const answers = ['db-busy', 'db-connections', 'db-access', 'db-tables', 'bad-cfgloc', 'database-mismatch'];
const maybe = <T>(value: fc.Arbitrary<T>) => fc.option(value, { nil: undefined, freq: 2 });

/** Any combination of facts, also those that no monitor would gather. */
const anyFacts = fc.record({
  name: fc.constant('the server'),
  problem: fc.constantFrom(undefined, ...[...evidence, ...unanswered, ...answers].map((id) => ({ id, message: id }))),
  isRestarting: fc.constantFrom(false, false, false, true),
  mistake: maybe(fc.constant('/etc/some.conf:3: wrong')),
  lock: maybe(fc.constant('a session holds a lock')),
  standstill: maybe(fc.record({ seconds: fc.nat(), isTooLong: fc.boolean() })),
  load: maybe(fc.constant('load 3.0')),
}) as fc.Arbitrary<DatabaseFacts>;

const seed = 20_240_607;

function resultOf(facts: DatabaseFacts) {
  const { row, id, message } = diagnoseDatabase(facts) ?? {};
  return { code: row?.monitor ?? 0, start: row?.start, id, message };
}

function rule(
  name: string,
  applies: (facts: DatabaseFacts) => unknown,
  holds: (result: ReturnType<typeof resultOf>, facts: DatabaseFacts) => unknown,
) {
  test(name, async (t) => {
    const property = fc.property(anyFacts, (facts) => {
      fc.pre(Boolean(applies(facts)));
      return Boolean(holds(resultOf(facts), facts));
    });
    await t.resolves(fc.assert(property, { seed, numRuns: 500 }));
  });
}

const has = ({ problem }: DatabaseFacts, ...ids: string[]) => ids.includes(problem?.id);

rule(
  'a server with any problem never gives 0',
  ({ problem }) => problem,
  ({ code, id, message }) => code !== 0 && id && message,
);

rule(
  'a server that answers and accepts its configuration gives 0',
  ({ problem, mistake }) => !problem && !mistake,
  ({ code }) => code === 0,
);

rule(
  'a monitor does not fail without a definite error or a stall beyond stall_timeout',
  (facts) => !has(facts, ...evidence) && !facts.standstill?.isTooLong,
  ({ code }) => code !== 1,
);

rule(
  'a start waits for a server that is slow, locked or recovering',
  (facts) => has(facts, ...unanswered, 'db-busy') && !facts.standstill?.isTooLong,
  ({ start }) => start === 'waits',
);

rule(
  'a statement timeout or a refused login only degrades the monitor, however long it lasts',
  (facts) => has(facts, ...answers) && !facts.isRestarting,
  ({ code }) => code === 190,
);

rule(
  'a lock degrades the monitor without a time limit, and its holder is named',
  (facts) => has(facts, 'db-waits', 'db-busy') && facts.lock,
  ({ code, id, message }, { lock }) => code === 190 && id === 'db-locked' && message === lock,
);

rule(
  'a stall beyond stall_timeout fails the monitor, even during a restart or with a configuration error',
  (facts) =>
    facts.problem && (has(facts, ...unanswered) || facts.isRestarting) && facts.standstill?.isTooLong && !facts.lock,
  ({ code, id }) => code === 1 && id === 'db-silent',
);

rule(
  'a definite error fails at once, unless a configuration error explains why the server is down',
  (facts) => has(facts, ...evidence) && !facts.isRestarting && !(facts.mistake && has(facts, 'db-down')),
  ({ code, start, id }, { problem }) => code === 1 && start === 'fails' && id === problem.id,
);

rule(
  'a configuration error only degrades, comes first in the exit reason, and prevents a planned move',
  (facts) => facts.mistake && !facts.isRestarting && (!facts.problem || has(facts, 'db-down')),
  ({ code, id, message }, { mistake }) =>
    code === 190 && message.startsWith(mistake) && exitReasons[id].code === 6 && exitReasons[id].preventsStart,
);

rule(
  'a failed monitor never gives an exit reason that is reserved for degraded results',
  (facts) => resultOf(facts).code === 1,
  ({ id }) => !exitReasons[id].onlyDegrades,
);

test('every row of the decision table is reachable, and gives exactly its listed exit reasons', async (t) => {
  const samples = await fc.sample(anyFacts, { seed, numRuns: 5000 });
  const diagnoses = samples.flatMap((facts) => diagnoseDatabase(facts) ?? []);
  for (const row of diagnosisTable) {
    const given = [...new Set(diagnoses.filter((diagnosis) => diagnosis.row === row).map(({ id }) => id))];
    t.strictSame(given.sort(), (row.ids.length > 0 ? row.ids : evidence).toSorted(), row.when);
  }
});

test('docs/design.md shows the same decision table as the code', async (t) => {
  const page = readFileSync(join(sourceTree, 'docs/design.md'), 'utf8');
  const shown = page
    .split('\n')
    .filter((line) => /^\| .* \| \d+, and a start (waits|fails|keeps it running) \| .* \|$/.test(line));
  const rows = diagnosisTable.map(({ when, monitor, start, ids }) => {
    const reasons = ids.map((id) => `\`${id}\``).join(', ') || 'that of the problem';
    return `| ${when} | ${monitor}, and a start ${start} | ${reasons} |`;
  });
  t.strictSame(shown, rows);
});

test('a failed query for risky settings does not mean that there are none', async (t) => {
  const ask = (script: string) => riskySettings({ name: 'MariaDB', query: () => run('sh', ['-c', script]) }, {}, {});
  t.strictSame(await ask(''), []);
  t.strictSame(await ask('echo fsync=off'), ['fsync=off']);
  await t.rejects(ask('echo "ERROR 1040: Too many connections" >&2; exit 1'), /settings of MariaDB: ERROR 1040/);
});
