import { test } from 'tap';
import { goodFacts } from '../samples';
import { degradedMonitor, statusText } from './support';

// test/conformance/stopped.ts runs the remedies.

const unmanage = (id: string) => (text: string) =>
  text.replace(new RegExp(`(id="${id}"[^>]*managed=)"true"`), '$1"false"');

const reasons = [
  '[service-stopped] xcatd was stopped outside the cluster, which starts it again unless it is unmanaged',
  // The words of release 0.6.0.
  '[service-stopped] xcatd was stopped outside the cluster, which starts it again within a minute',
  '[config-rejected] dhcpd is down: line 85: semicolon expected',
];

test('no start is promised for a service of an unmanaged resource', async (t) => {
  for (const reason of reasons) {
    const text = statusText(await goodFacts({}, { cib: degradedMonitor(reason), mon: unmanage('xcat-services') }));
    t.match(text, 'stays down until xcat-services is managed again');
    t.notMatch(text, /within a minute|starts it again/);
  }
});

test('the reason is unchanged if only another resource is unmanaged', async (t) => {
  for (const reason of reasons)
    t.match(statusText(await goodFacts({}, { cib: degradedMonitor(reason), mon: unmanage('xcat-db') })), reason);
});
