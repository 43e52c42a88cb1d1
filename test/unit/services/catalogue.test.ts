import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { Deadline } from '../../../lib/ocf/deadline';
import { retryUnderWay, runWithRetries } from '../../../lib/services/actions/with-retries';
import { catalogue, serviceNames } from '../../../lib/services/catalogue';
import { exceptProblem, requestedServices, serviceListProblem, servicesProblem } from '../../../lib/services/selection';
import { attachmentsOf, recordsDirectory } from '../../../lib/xcat/layout';
import { fakeClock } from '../fake-clock';
import { recordingLog, sourceTree } from '../support';

function context(overrides: { retries?: number; retryDelayMs?: number; ms?: number } = {}) {
  const log = recordingLog();
  const { retries = 5, retryDelayMs = 1, ms = 10_000 } = overrides;
  return { log, retries, retryDelayMs, deadline: Deadline.in(ms) };
}

test('a service that comes up at the third try has passed', async (t) => {
  const around = context();
  let tries = 0;
  const work = async () => {
    if (++tries < 3) throw new Error('not yet');
    t.equal(retryUnderWay(), 'start named: try 2 of 5 failed: not yet', 'the status can tell it');
  };
  await runWithRetries('start named', work, around);
  t.strictSame(around.log.lines, [
    'warning: start named: try 1 of 5 failed: not yet',
    'warning: start named: try 2 of 5 failed: not yet',
    'info: start named [Passed]',
  ]);
  t.equal(retryUnderWay(), undefined);
});

test('after the last try it has failed, with what that try said', async (t) => {
  for (const retries of [1, 3, 0]) {
    const around = context({ retries });
    let tries = 0;
    const work = async () => {
      throw new Error(`broken ${++tries}`);
    };
    const expected = Math.max(1, retries);
    await t.rejects(runWithRetries('start named', work, around), { message: `broken ${expected}` });
    t.equal(around.log.lines.at(-1), `error: start named [Failed]: broken ${expected}`);
    t.equal(tries, expected);
  }
});

test('no try is begun that there is no time for', async (t) => {
  const clock = fakeClock(t);
  const around = context({ retryDelayMs: 5000, ms: 1000 });
  let tries = 0;
  const work = async () => {
    tries++;
    throw new Error('broken');
  };
  await t.rejects(runWithRetries('start named', work, around));
  t.equal(tries, 1);
  t.equal(clock.now(), 0, 'nor does it wait for one');
});

test('which services are asked for', async (t) => {
  const read = (services: string, except = '') => {
    const words = (text: string) => text.split(' ').filter(Boolean);
    const { names, areRequired } = requestedServices({ services: words(services), except: words(except) });
    return `${areRequired ? 'all of' : 'what there is of'} ${names.join(' ')}`;
  };
  t.equal(read(''), `what there is of ${serviceNames.join(' ')}`);
  t.equal(read('named http'), 'all of xcatd named http', 'xcatd is always one of them');
  t.equal(read('dhcpd'), 'all of xcatd dhcpd tftp', 'tftp goes with dhcpd');
  t.equal(read('dhcpd', 'tftp'), 'all of xcatd dhcpd');
  t.equal(read('', 'network'), 'what there is of xcatd conserver goconserver');
  const rest = read('', 'xcatd consoles ntp');
  t.match(rest, /^what there is of named dhcpd http nfs\b/);
  t.notMatch(rest, /xcatd|conserver|ntp/);
  t.equal(read('named http conserver', 'network'), 'all of xcatd conserver', 'also of those that are named');
  t.equal(read('named http conserver', 'xcatd consoles'), 'all of named http');
  t.equal(read('xcatd', 'xcatd consoles'), 'all of ');
  for (const text of ['', 'xcatd', 'xcatd,named dhcpd']) t.equal(servicesProblem(text), undefined, text);
  t.match(servicesProblem('conserver goconserver'), /both console servers/);
  t.match(servicesProblem('network'), /unknown service "network"; there are xcatd, named/);
  for (const text of ['', 'network', 'xcatd,consoles', 'ntp']) t.equal(exceptProblem(text), undefined, text);
  t.match(exceptProblem('frobd'), /unknown service "frobd"; there are xcatd, named.*network, consoles/);
});

test('lists of single services', async (t) => {
  for (const text of ['', 'xcatd', 'xcatd,named dhcpd', serviceNames.join(' ')])
    t.equal(serviceListProblem(text), undefined);
  t.match(serviceListProblem('xcatd,frobd'), /unknown service "frobd"; there are xcatd, named/);
  t.match(serviceListProblem('Named'), /"Named"/);
});

test('each service that is described is entered in lib/services/catalogue.ts', async (t) => {
  const folder = join(sourceTree, 'lib/services');
  const texts = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .map((file) => readFileSync(join(folder, file), 'utf8'));
  const described = texts.flatMap((text) =>
    [...text.matchAll(/^export const (\w+): Service = /gm)].map(([, name = '']) => name),
  );
  for (const name of described) t.ok(name in catalogue, `${name} is not in the catalogue`);
  t.equal(described.length, serviceNames.length);
});

test('where data is on the shared directory', async (t) => {
  t.strictSame(attachmentsOf('/shared', ['/install', '/etc/xcat/']), [
    { path: '/install', source: '/shared/install' },
    { path: '/etc/xcat', source: '/shared/etc/xcat' },
  ]);
  t.equal(recordsDirectory('/shared'), '/shared/.xcatha');
});
