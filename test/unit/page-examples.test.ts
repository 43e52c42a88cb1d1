import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { buildStatusReport } from '../../lib/check/status/report';
import { describeResults } from '../../lib/cli/check';
import { describeDrill } from '../../lib/cli/drill';
import { describePlan } from '../../lib/cli/plan';
import { describeStatus } from '../../lib/cli/status';
import { emptyLog } from '../../lib/cluster/state/log';
import { checked, goodFacts } from './check/samples';
import { sampleContext } from './setup/samples';
import { sourceTree } from './support';

// The manual's examples of output must be what the commands would print.

const plain = { write: () => {}, interactive: false, colour: false, columns: 80 };

/** The output in a page's console block. */
function exampleIn(page: string): string {
  const output = /```console\n\$ [^\n]*\n(.*?)```/s.exec(readFileSync(join(sourceTree, page), 'utf8'))?.[1];
  if (!output) throw new Error(`${page} shows no output`);
  return output;
}

test('the README shows the status of a healthy pair', async (t) => {
  const report = buildStatusReport({
    ...(await goodFacts()),
    log: emptyLog,
    readiness: [{ node: 'mn2', state: 'ready', ageSeconds: 40, reasons: [], remarks: [] }],
    retrying: { known: undefined },
    leaseWaits: { known: [] },
    isRetryTimerActive: { known: true },
  });
  const since = new Date(2026, 11, 28, 11, 41, 30).getTime() / 1000;
  const example = exampleIn('README.md');
  const onFirstNode = {
    ...report,
    address: '10.0.0.100',
    directory: '/shared/xcat',
    thisNode: 'mn1',
    activeNode: 'mn1',
    since,
    owner: { ...report.owner, node: 'mn1' },
    members: report.members.map((member) => ({ ...member, node: 'mn1', since })),
    services: [...example.matchAll(/(\w+) +runs \((.*)\)/g)].map(([, name, unit]) => ({ name, units: [unit] })),
    lastMove: undefined,
    fencing: [],
  };
  t.equal(example, describeStatus(onFirstNode, plain, new Date((since + 180) * 1000)));
});

test('the list of checks shows a warning as check prints it', async (t) => {
  const facts = await goodFacts({ time: { known: { service: 'chrony', synchronised: false } } });
  const withoutCounts = (text: string) => text.replace(/\d+ (?=checks|skipped|ok)/g, '');
  t.equal(withoutCounts(exampleIn('docs/checks.md')), withoutCounts(describeResults(checked(facts), plain, 'found')));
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
  const { plan } = t.mockRequire('../../lib/setup/plan', {
    '../../lib/host/names/static-hostname': { staticHostname: () => 'mn1' },
  });
  const context = sampleContext(join(t.testdir(), 'journal'), {
    address: { ip: '10.0.0.100' },
    directory: '/shared/xcat',
  });
  const shown = steps.map(({ title }) => title);
  t.same(
    shown,
    plan.map((step) => step.title(context)).filter((title) => shown.includes(title)),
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
