import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { exitReasons } from '../../../../../lib/ocf/exit-reasons';
import {
  diagnoseService,
  maxRestartSeconds,
  monitorOutcome,
  problemOf,
  resourceDiagnoses,
  type ServiceFacts,
  serviceDiagnoses,
} from '../../../../../lib/resources/services/monitor/diagnosis';
import { sourceTree } from '../../../support';

let state = 20_240_607;

/** A seeded choice (the minimal standard generator), so that every run sees the same facts. */
function pick<T>(...choices: readonly T[]): T {
  state = (state * 48_271) % 2_147_483_647;
  return choices[state % choices.length];
}

const problem = (...ids: readonly string[]) => {
  const id = pick(...ids);
  return { id, message: `about ${id}` };
};
const rarely = <T>(value: T) => pick(undefined, undefined, undefined, value);
const atWork = ['xcatd-busy', 'service-waits', 'storage-waits', 'storage-delayed'];
const settings = ['site-changed', 'master-changed', 'site-invalid'];
const standstills = ['xcatd-hung', 'dns-silent', 'dhcp-silent', 'http-install'];
const shared = Object.keys(exitReasons).filter((id) => exitReasons[id].cause === 'shared data');

/** Any combination of facts, also those that no monitor would gather. */
function anyService(): ServiceFacts {
  return {
    name: 'some',
    isCritical: pick(true, false),
    loss: rarely(problem('service-down', 'service-hung', 'port-taken', 'xcatd-child', 'site-changed')),
    request: pick(
      undefined,
      'answered',
      'answered',
      'skipped',
      problem(...atWork, ...settings, ...standstills, 'storage-error', 'wrong-data'),
    ),
    databaseWait: rarely(problem('xcatd-waits', 'db-locked')),
    restartSeconds: pick(undefined, pick(0, maxRestartSeconds - 1, maxRestartSeconds, 86_400)),
    sharedFault: rarely(problem(...shared, 'xcatd-waits')),
    wasStopped: rarely(true),
    remembered: rarely(problem(...shared, 'service-stopped')),
    objection: rarely(problem('config-invalid', 'zone-rejected', 'dhcp-host-address')),
  };
}

const cases = Array.from({ length: 40_000 }, () => {
  const services = Array.from({ length: pick(1, 1, 2, 4) }, anyService);
  const notices = () => pick([], [], [], [], [], ['a notice']);
  const resource = {
    missing: notices(),
    hostData: notices().map((message) => ({ id: 'host-data', message })),
    elsewhere: notices(),
    bootAccess: notices().map((message) => ({ id: pick('files-unreadable', 'service-unchecked'), message })),
    replaced: notices(),
    outdated: notices(),
    notRestored: notices(),
  };
  return { services, resource, ...monitorOutcome(services, resource) };
});

/** A test that `holds` for every case that `applies`, of which there must be many. */
function rule(name: string, applies: (one: (typeof cases)[0]) => unknown, holds: (one: (typeof cases)[0]) => unknown) {
  test(name, async (t) => {
    const relevant = cases.filter(applies);
    t.ok(relevant.length > 100, `${relevant.length} cases`);
    t.strictSame(
      relevant.find((one) => !holds(one)),
      undefined,
    );
  });
}

const isRestarting = ({ restartSeconds }: ServiceFacts) => restartSeconds !== undefined && restartSeconds < 300;
const waitsForDatabase = (facts: ServiceFacts) =>
  facts.databaseWait && !facts.loss && problemOf(facts) && problemOf(facts).id !== 'wrong-data';
const hasEvidence = (facts: ServiceFacts) =>
  facts.sharedFault ||
  waitsForDatabase(facts) ||
  settings.includes(problemOf(facts)?.id) ||
  (facts.loss && (facts.wasStopped || facts.remembered));
const isAtWork = (facts: ServiceFacts) => atWork.includes(problemOf(facts)?.id) || isRestarting(facts);
const troubled = (services: readonly ServiceFacts[]) => services.filter((one) => one.isCritical && problemOf(one));

rule(
  'a lost process, or a request that failed or was skipped, never gives 0',
  ({ services }) => services.some(({ loss, request }) => loss || (request !== undefined && request !== 'answered')),
  ({ code, id, reason }) => code !== 0 && id && reason,
);

rule(
  'services that answer, with nothing else to report, give 0',
  ({ services, resource }) =>
    services.every(({ loss, request = 'answered', objection }) => !loss && request === 'answered' && !objection) &&
    Object.values(resource).flat().length === 0,
  ({ code }) => code === 0,
);

rule(
  'a critical service that fails without a known shared cause fails the monitor, whatever else is reported',
  ({ services }) => troubled(services).some((one) => !hasEvidence(one) && !isAtWork(one)),
  ({ code }) => code === 1,
);

rule(
  'a service that makes progress, or would also fail on the other node, only degrades the monitor',
  ({ services }) =>
    troubled(services).length > 0 && troubled(services).every((one) => isAtWork(one) || hasEvidence(one)),
  ({ code }) => code === 190,
);

rule(
  'a stalled service fails the monitor once its restart has lasted five minutes',
  ({ services }) =>
    troubled(services).some(
      (one) => one.restartSeconds >= 300 && standstills.includes(problemOf(one).id) && !hasEvidence(one),
    ),
  ({ code }) => code === 1,
);

rule(
  "a wait for a locked or unresponsive database degrades without a time limit, with the database's reason",
  ({ services }) => services.length === 1 && waitsForDatabase(services[0]),
  ({ code, services, reason }) => code === 190 && reason.includes(services[0].databaseWait.message),
);

rule(
  'a lost process or wrong-data is never attributed to a wait for the database',
  ({ services }) =>
    troubled(services).some((one) => one.databaseWait && (one.loss || problemOf(one).id === 'wrong-data')),
  ({ services }) =>
    services.every((one) => !diagnoseService(one)?.row.ids.includes('db-locked') || waitsForDatabase(one)),
);

rule(
  'a storage pause only degrades the monitor, and is given as the reason',
  ({ services: [one, ...others] }) =>
    others.length === 0 && problemOf(one)?.id === 'storage-waits' && !one.databaseWait,
  ({ code, reason }) => code === 190 && reason.includes('about storage-waits'),
);

rule(
  'an error of the storage fails at once, also while other services wait',
  ({ services }) =>
    troubled(services).some((one) => problemOf(one).id === 'storage-error' && !hasEvidence(one) && !isRestarting(one)),
  ({ code }) => code === 1,
);

rule(
  'services that are not critical never fail the monitor',
  ({ services }) => troubled(services).length === 0,
  ({ code }) => code === 0 || code === 190,
);

rule(
  'the exit reason of a result is one that the table of exit reasons gives that code',
  ({ code }) => code !== 0,
  ({ code, id }) => exitReasons[id].onlyDegrades === (code === 190),
);

test('every row of the decision table is reachable, and gives exactly its listed exit reasons', async (t) => {
  const diagnoses = cases.flatMap(({ services }) => services.flatMap((one) => diagnoseService(one) ?? []));
  for (const row of serviceDiagnoses) {
    const given = [...new Set(diagnoses.filter((diagnosis) => diagnosis.row === row).map(({ id }) => id))];
    if (row.ids.length > 0) t.strictSame(given.sort(), row.ids.toSorted(), row.when);
    else t.ok(given.length > 0, row.when);
  }
});

test('docs/design.md shows the same decision tables as the code', async (t) => {
  const page = readFileSync(join(sourceTree, 'docs/design.md'), 'utf8');
  const shown = page.split('\n').filter((line) => /^\| .* \| (1|190) \| .* \|$/.test(line));
  const rows = [...serviceDiagnoses, ...resourceDiagnoses].map(({ when, result, ids }) => {
    const reasons = ids.map((id) => `\`${id}\``).join(', ') || 'that of the problem';
    return `| ${when} | ${result === 'failed' ? 1 : 190} | ${reasons} |`;
  });
  t.strictSame(shown, rows);
});

test('unreadable boot files degrade the resource, and do not hide an xcatd on a passive node', async (t) => {
  const bootAccess = [{ id: 'files-unreadable', message: 'closed' }];
  const facts = { missing: [], hostData: [], elsewhere: [], bootAccess, replaced: [], outdated: [], notRestored: [] };
  t.strictSame(monitorOutcome([], facts), {
    code: 190,
    id: 'files-unreadable',
    reason: 'closed',
    problems: bootAccess,
  });
  t.equal(monitorOutcome([], { ...facts, elsewhere: ['open'] }).id, 'xcatd-elsewhere');
});

test('boot files that were not tested make the resource unchecked, and hide no known problem', async (t) => {
  const bootAccess = [{ id: 'service-unchecked', message: 'untested' }];
  const facts = { missing: [], hostData: [], elsewhere: [], bootAccess, replaced: [], outdated: [], notRestored: [] };
  t.strictSame(monitorOutcome([], facts), {
    code: 190,
    id: 'service-unchecked',
    reason: 'untested',
    problems: bootAccess,
  });
  t.equal(monitorOutcome([], { ...facts, replaced: ['reverted'] }).id, 'config-replaced');
});
