import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { test } from 'tap';
import { describeDrill } from '../../lib/commands/cli/drill';
import { describePlan } from '../../lib/commands/cli/plan';
import { sampleContext } from './commands/setup/samples';
import { sourceTree } from './support';

// The manual's examples of output must be what the commands would print.

/** The output in a page's console block. */
function exampleIn(page: string): string {
  const output = /```console\n\$ [^\n]*\n(.*?)```/s.exec(readFileSync(join(sourceTree, page), 'utf8'))?.[1];
  if (!output) throw new Error(`${page} shows no output`);
  return output;
}

/** The manual has other addresses than the recorded pair, and need not follow the number of checks. */
const asInManual = (text: string) => text.replaceAll('10.88.0.', '10.0.0.').replace(/\d+ (?=checks|skipped|ok)/g, '');

const transcripts = readdirSync(join(sourceTree, 'test/unit/transcripts'))
  .filter((name) => name.endsWith('.txt'))
  .sort()
  .map((name) => asInManual(readFileSync(join(sourceTree, 'test/unit/transcripts', name), 'utf8')));

test('the README shows the status of a healthy pair', async (t) => {
  t.equal(`$ xcatha-setup status\n${exampleIn('README.md')}`, transcripts[0].split('\n$ xcatha-setup check')[0]);
});

test('the list of checks shows a warning as check prints it', async (t) => {
  const example = `$ xcatha-setup check\n${asInManual(exampleIn('docs/checks.md'))}`;
  t.ok(
    transcripts.some((one) => one.endsWith(example)),
    example,
  );
});

test('each sample of status in the manual consists of whole entries of one transcript', async (t) => {
  const labels =
    'management node|degraded|failed|note|compute nodes|nodes|readiness|resources|services|data|replication|last move|fencing';
  const samples = new RegExp(`(?<=^\\$ xcatha-setup status\\n)[^$\`]+|^ {4}(${labels}) {2,}.*\\n( {5,}.*\\n)*`, 'gm');
  const parseHosts = (text: string) =>
    text
      .trimEnd()
      .split(/\n(?=\S)/)
      .map((entry) => entry.trimEnd());
  const pages = readdirSync(join(sourceTree, 'docs'), { recursive: true, encoding: 'utf8' }).filter((name) =>
    name.endsWith('.md'),
  );
  const found = pages.flatMap((page) => readFileSync(join(sourceTree, 'docs', page), 'utf8').match(samples) ?? []);
  t.ok(found.length > 5, 'the samples are recognised');
  for (const sample of found) {
    const entries = parseHosts(sample.startsWith(' ') ? sample.replace(/^ {4}/gm, '') : sample);
    const isFrom = (transcript: string) =>
      isDeepStrictEqual(
        parseHosts(transcript).filter((entry) => entries.includes(entry)),
        entries,
      );
    t.ok(transcripts.some(isFrom), sample);
  }
});

test("the example plan has the set-up's steps, in their order and format", async (t) => {
  const example = exampleIn('docs/guide/setting-up.md');
  const steps = [...example.matchAll(/^ ?\d+\/\d+ (.*) \[(done|to do)\] ?(.*)\n((?: {8}.*\n)*)/gm)].map(
    ([, title, state, found, lines]) => ({
      title,
      finding: state === 'done' ? { state, found } : { state: 'todo', plan: lines.match(/(?<=^ {8}).+/gm) },
    }),
  );
  t.equal(example, describePlan(steps));
  const { setupPlan } = t.mockRequire('../../lib/commands/setup/plan', {
    '../../lib/host/names/static-hostname': { staticHostname: () => 'mn1' },
  });
  const context = sampleContext(join(t.testdir(), 'journal'), {
    address: { ip: '10.0.0.100' },
    directory: '/shared/xcat',
  });
  const shown = steps.map(({ title }) => title);
  t.same(
    shown,
    setupPlan.map((step) => step.title(context)).filter((title) => shown.includes(title)),
  );
});

test("the example drill has the format of a drill's report", async (t) => {
  const example = exampleIn('docs/guide/administration.md');
  const ids = ['move', 'prove', 'clear', 'move-back', 'prove-back'];
  const parts = [...example.matchAll(/^passed +(.*) \((.*) s\)\n((?: .*\n)*)/gm)];
  const result = 'passed';
  const steps = parts.map(([, title, seconds], at) => ({
    id: ids[at],
    title,
    result,
    seconds: Number(seconds),
    detail: '',
  }));
  const services = parts.flatMap(([, title, , lines]) =>
    [...lines.matchAll(/passed +(\S+) +(.*)/g)].map(([, service, detail]) => ({
      node: title.split(' ').at(-1),
      service,
      result,
      detail,
    })),
  );
  t.equal(example, describeDrill({ result, from: 'mn1', to: 'mn2', activeNode: 'mn1', steps, services, unasked: [] }));
});
