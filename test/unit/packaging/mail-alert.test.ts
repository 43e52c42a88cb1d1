import { execFileSync } from 'node:child_process';
import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { sourceTree } from '../support';

type Event = Record<string, string>;

/** A function that returns what the agent gives to sendmail for an event. */
function mailer(t: Test, attributes: Event = {}): (event: Event) => string {
  const directory = t.testdir({ sendmail: '#!/bin/sh\nexec cat\n' });
  chmodSync(join(directory, 'sendmail'), 0o755);
  return (event) => {
    const all = { recipient: 'admin@cluster.example', timestamp: '03:00:00', node: 'mn2', ...event };
    const variables = Object.fromEntries(Object.entries(all).map(([name, value]) => [`CRM_alert_${name}`, value]));
    const env = { PATH: `${directory}:/usr/bin:/bin`, ...attributes, ...variables };
    return execFileSync(join(sourceTree, 'packaging/monitoring/mail-alert'), { env, encoding: 'utf8' });
  };
}

const subjectOf = (mail: string) => /^Subject: xCAT: (.*)$/m.exec(mail)?.[1] ?? mail;

function action(rsc: string, task: string, rc: number, changes: Event = {}): Event {
  const desc = rc === 0 ? 'ok' : 'error';
  return { kind: 'resource', rsc, task, rc: String(rc), target_rc: '0', interval: '0', desc, ...changes };
}

const attribute = (name: string, value: string) => ({
  kind: 'attribute',
  attribute_name: name,
  attribute_value: value,
});

test('node losses, fencing, takeovers, failures and readiness problems are mailed', async (t) => {
  const mail = mailer(t);
  const ids = ['xcat-db', 'xcat-network', 'xcat-unit-slurmctld', 'xcat-vip-10.89.0.100', 'fs-xcat', 'drbd-xcat'];
  const cases: [Event, string][] = [
    [{ kind: 'node', desc: 'lost' }, 'node mn2: lost'],
    [{ kind: 'fencing', desc: 'Operation reboot of mn1: OK' }, 'fencing: Operation reboot of mn1: OK'],
    [action('xcat-services', 'start', 0), 'mn2 is the active node'],
    ...[...ids, 'xcat-ping:1', 'fence-xcatha', 'fence-mn1'].map((id): [Event, string] => [
      action(id, 'start', 1),
      `${id} on mn2: start: error`,
    ]),
    [action('xcat-db', 'monitor', 7, { interval: '20000' }), 'xcat-db on mn2: monitor: error'],
    [action('xcat-db', 'monitor', 5, { target_rc: '7' }), 'xcat-db on mn2: monitor: error'],
    [attribute('xcatha-ready', 'no: services-installed'), 'mn2 is not ready to take over: services-installed'],
    [attribute('xcatha-ready', 'stale'), 'mn2 has stopped testing its readiness'],
  ];
  for (const [event, subject] of cases) t.equal(subjectOf(mail(event)), subject);
});

test('routine events are not mailed', async (t) => {
  const mail = mailer(t);
  const events = [
    action('xcat-db', 'start', 0),
    action('xcat-services', 'stop', 0),
    action('website', 'start', 1),
    ...[0, 7, 8].map((rc) => action('drbd-xcat', 'monitor', rc, { target_rc: '7' })),
    action('drbd-xcat', 'monitor', 8, { interval: '9000', target_rc: '8' }),
    action('xcat-db', 'monitor', 1, { interval: '20000', desc: 'Cancelled' }),
    attribute('xcatha-ready', 'yes'),
    attribute('xcatha-ready', ''),
    attribute('standby', 'no'),
    { kind: 'node', desc: 'lost', recipient: '' },
    { kind: 'other' },
  ];
  for (const event of events) t.equal(mail(event), '', JSON.stringify(event));
});

test("the resources attribute adds a site's own resources to the alerts", async (t) => {
  const mail = mailer(t, { resources: 'fs-shared,lvm *' });
  for (const id of ['fs-shared', 'lvm:0']) t.equal(subjectOf(mail(action(id, 'stop', 1))), `${id} on mn2: stop: error`);
  t.equal(mail(action('fs', 'stop', 1)), '');
});

test("an event's text cannot inject mail headers or extra lines", async (t) => {
  const odd = 'lost\r\nBcc: other@cluster.example\n\n.\n$(id) %s \\n';
  const mail = mailer(t)({ kind: 'node', node: odd, desc: odd, timestamp: odd, recipient: 'admin\nCc: x' });
  const [head = '', body = '', ...more] = mail.split('\n\n');
  t.same(head.match(/^[^:]*/gm), ['To', 'Subject', 'Auto-Submitted']);
  t.same([body.split('\n').length, more], [4, []]);
  t.match(head, '$(id) %s \\n');
});
