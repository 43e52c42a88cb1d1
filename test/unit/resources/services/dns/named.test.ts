import { Resolver } from 'node:dns/promises';
import { test } from 'tap';
import { Deadline } from '../../../../../lib/ocf/deadline';
import { Failure } from '../../../../../lib/ocf/failure';
import { named } from '../../../../../lib/resources/services/dns/named';
import { investigateCause } from '../../../../../lib/resources/services/monitor/causes';
import { unknownSite } from '../../../../../lib/xcat/client';
import { machine } from '../../../agents/machine';

const services = '../../../../../lib/resources/services';
const failsWith = (code: string) => () => Promise.reject(Object.assign(new Error(code), { code }));
const answersAfter = (ms: number) => () => new Promise((resolve) => setTimeout(() => resolve(['10.0.0.100']), ms));

for (const [title, resolve4, expected] of [
  ['is answered after 3 s', answersAfter(3000), undefined],
  ['finds no address', failsWith('ENODATA'), undefined],
  ['is refused', failsWith('EREFUSED'), 'site-changed'],
  ['ends in SERVFAIL', failsWith('ESERVFAIL'), 'site-changed'],
  ['stays unanswered', () => new Promise(() => {}), 'service-waits'],
  ['is given up by the resolver', failsWith('ETIMEOUT'), 'service-waits'],
] as const) {
  test(`named without the zone is ${expected ?? 'healthy'} if a recursive query ${title}`, async (t) => {
    t.capture(require(`${services}/dns/zone-query`), 'queryZoneSoa', async () => 'foreign');
    t.capture(Resolver.prototype, 'resolve4', resolve4);
    machine(t, { simulatedTime: true });
    const problem = await named.ask({ ...unknownSite, master: '127.0.0.1', domain: 'xl.test' }, Deadline.in(60_000));
    t.equal(problem?.id, expected);
    t.equal(problem?.details.symptom, expected && 'no-zone');
  });
}

for (const [answer, details] of [
  ['SERVFAIL', { symptom: 'servfail' }],
  ['closed', { notListening: 'does not listen on 127.0.0.1' }],
  ['silent', undefined],
] as const) {
  test(`the details of dns-silent tell the answer ${answer} from the others`, async (t) => {
    t.capture(require(`${services}/dns/zone-query`), 'queryZoneSoa', async () => answer);
    machine(t, { simulatedTime: true });
    const problem = await named.ask({ ...unknownSite, master: '127.0.0.1', domain: 'xl.test' }, Deadline.in(60_000));
    t.strictSame([problem.id, problem.details], ['dns-silent', details]);
  });
}

test('a monitor notices a new site.domain while named waits for an answer for the former one', async (t) => {
  t.capture(require(`${services}/monitor/side-effects`), 'refreshSiteSettings', async () => true);
  machine(t, {});
  const symptoms = { name: 'named', request: new Failure('service-waits', 'named waits') };
  t.match(await investigateCause(symptoms, 0, {}, {}, { instance: 'xcat-network' }), { hasChanged: true });
});
