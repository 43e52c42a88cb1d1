import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { clearStall, recordStall } from '../../../../lib/host/stall';
import { Deadline } from '../../../../lib/ocf/deadline';
import { currentRetryText, runWithRetries } from '../../../../lib/resources/services/actions/with-retries';
import { catalogue, serviceNames } from '../../../../lib/resources/services/catalogue';
import {
  exceptParameterProblem,
  requestedServices,
  serviceListProblem,
  servicesProblem,
} from '../../../../lib/resources/services/selection';
import { recordsDirectory, toSharedPaths } from '../../../../lib/xcat/layout';
import { fakeClock } from '../../fake-clock';
import { recordingLog, sourceTree } from '../../support';

function context(overrides: { retries?: number; retryDelayMs?: number; ms?: number } = {}) {
  const log = recordingLog();
  const { retries = 5, retryDelayMs = 1, ms = 10_000 } = overrides;
  return { log, retries, retryDelayMs, deadline: Deadline.in(ms) };
}

test('a start succeeds if the service comes up at the third attempt', async (t) => {
  const retryContext = context();
  let tries = 0;
  const work = async () => {
    if (++tries < 3) throw new Error('not yet');
    t.equal(currentRetryText(), 'start named: try 2 of 5 failed: not yet', 'the retry is visible to status');
  };
  await runWithRetries('start', 'named', work, retryContext);
  t.strictSame(retryContext.log.lines, [
    'warning: start named: try 1 of 5 failed: not yet',
    'warning: start named: try 2 of 5 failed: not yet',
    'info: start named [Passed]',
  ]);
  t.equal(currentRetryText(), undefined);
});

test("after the last attempt, a start fails with that attempt's error", async (t) => {
  for (const retries of [1, 3, 0]) {
    const retryContext = context({ retries });
    let tries = 0;
    const work = async () => {
      throw new Error(`broken ${++tries}`);
    };
    const expected = Math.max(1, retries);
    await t.rejects(runWithRetries('start', 'named', work, retryContext), { message: `broken ${expected}` });
    t.equal(retryContext.log.lines.at(-1), `error: start named [Failed]: broken ${expected}`);
    t.equal(tries, expected);
  }
});

test('a start is not retried for a service that has stalled for stall_timeout', async (t) => {
  t.teardown(() => clearStall('named'));
  let tries = 0;
  const work = async () => {
    recordStall('named', '', ++tries * 70);
    if (tries === 1) clearStall('named');
    throw new Error('silent');
  };
  await t.rejects(runWithRetries('start', 'named', work, context()));
  t.equal(tries, 2, 'the first standstill was shorter');
});

test('no retry is attempted if the deadline leaves no time for it', async (t) => {
  const clock = fakeClock(t);
  const retryContext = context({ retryDelayMs: 5000, ms: 1000 });
  let tries = 0;
  const work = async () => {
    tries++;
    throw new Error('broken');
  };
  await t.rejects(runWithRetries('start', 'named', work, retryContext));
  t.equal(tries, 1);
  t.equal(clock.now(), 0, 'the retry delay is skipped');
});

test('the services and except parameters select the services and are validated', async (t) => {
  const read = (services: string, except = '') => {
    const words = (text: string) => text.split(' ').filter(Boolean);
    const { names, areRequired } = requestedServices({ services: words(services), except: words(except) });
    return `${areRequired ? 'all of' : 'what there is of'} ${names.join(' ')}`;
  };
  t.equal(read(''), `what there is of ${serviceNames.join(' ')}`);
  t.equal(read('named http'), 'all of xcatd named http', 'xcatd is always one of them');
  t.equal(read('dhcpd'), 'all of xcatd dhcpd tftp', 'dhcpd implies tftp');
  t.equal(read('dhcpd', 'tftp'), 'all of xcatd dhcpd');
  t.equal(read('', 'network'), 'what there is of xcatd conserver goconserver');
  const rest = read('', 'xcatd consoles ntp');
  t.match(rest, /^what there is of named dhcpd http nfs\b/);
  t.notMatch(rest, /xcatd|conserver|ntp/);
  t.equal(read('named http conserver', 'network'), 'all of xcatd conserver', 'except also applies to listed services');
  t.equal(read('named http conserver', 'xcatd consoles'), 'all of named http');
  t.equal(read('xcatd', 'xcatd consoles'), 'all of ');
  for (const text of ['', 'xcatd', 'xcatd,named dhcpd']) t.equal(servicesProblem(text), undefined, text);
  t.match(servicesProblem('conserver goconserver'), /both console servers/);
  t.match(servicesProblem('network'), /unknown service "network"; there are xcatd, named/);
  for (const text of ['', 'network', 'xcatd,consoles', 'ntp']) t.equal(exceptParameterProblem(text), undefined, text);
  t.match(exceptParameterProblem('frobd'), /unknown service "frobd"; there are xcatd, named.*network, consoles/);
});

test('a service list accepts only known names', async (t) => {
  for (const text of ['', 'xcatd', 'xcatd,named dhcpd', serviceNames.join(' ')])
    t.equal(serviceListProblem(text), undefined);
  t.match(serviceListProblem('xcatd,frobd'), /unknown service "frobd"; there are xcatd, named/);
  t.match(serviceListProblem('Named'), /"Named"/);
});

test('every defined service is listed in lib/resources/services/catalogue.ts', async (t) => {
  const folder = join(sourceTree, 'lib/resources/services');
  const texts = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .map((file) => readFileSync(join(folder, file), 'utf8'));
  const described = texts.flatMap((text) =>
    [...text.matchAll(/^export const (\w+): Service = /gm)].map(([, name = '']) => name),
  );
  for (const name of described) t.ok(name in catalogue, `${name} is not in the catalogue`);
  t.equal(described.length, serviceNames.length);
});

test('attached paths and records map to their locations in the shared directory', async (t) => {
  t.strictSame(toSharedPaths('/shared', ['/install', '/etc/xcat/']), [
    { path: '/install', source: '/shared/install' },
    { path: '/etc/xcat', source: '/shared/etc/xcat' },
  ]);
  t.equal(recordsDirectory('/shared'), '/shared/.xcatha');
});
