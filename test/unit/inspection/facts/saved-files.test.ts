import { writeFileSync } from 'node:fs';
import { test } from 'tap';
import { agent as xcatDb } from '../../../../agents/xcat-db';
import type { CheckFacts } from '../../../../lib/commands/check/inspect';
import { staticHostname } from '../../../../lib/host/names/static-hostname';
import { fact } from '../../../../lib/inspection/fact';
import { hostnameFacts } from '../../../../lib/inspection/facts/host';
import { engineProblem } from '../../../../lib/inspection/rules/local-xcat';
import { Deadline } from '../../../../lib/ocf/deadline';
import { parseCfgloc } from '../../../../lib/xcat/cfgloc';
import { localSetId } from '../../../../lib/xcat/records/local-data-set';
import { readManifest } from '../../../../lib/xcat/records/manifest';
import { machine } from '../../agents/machine';
import { checked, passiveFacts } from '../../commands/check/samples';
import { printed } from '../../support';

function resultOf(id: string, facts: CheckFacts) {
  return checked(facts).find((result) => result.id === id);
}

const hosts = '10.88.0.100 XCATMN\n10.88.0.1 MN1\n10.88.0.2 Mn2\n';
const savedHosts: readonly (readonly [string, string, RegExp | undefined])[] = [
  ['CRLF', hosts.replaceAll('\n', '\r\n'), undefined],
  ['a BOM before a comment', `\uFEFF# nodes\n${hosts}`, undefined],
  ['a BOM before an entry', `\uFEFF${hosts}`, /byte order mark/],
  ['CR', hosts.replaceAll('\n', '\r'), /CR line ends/],
];

for (const [form, text, evidence] of savedHosts) {
  test(`the name checks handle an /etc/hosts in upper case and with ${form}`, async (t) => {
    const good = await passiveFacts();
    machine(t, { files: { '/etc/hosts': text } });
    const facts = { ...good, names: { known: hostnameFacts(undefined) } };
    t.match(resultOf('nodes-resolve', facts), { state: 'ok' });
    t.match(resultOf('names-resolution', facts), evidence ? { state: 'warning', evidence } : { state: 'ok' });
  });
}

test('/etc/hostname may have a comment, and set.json a BOM', async (t) => {
  const files = { '/etc/hostname': '# by the installer\r\nmn1\r\n', '/var/lib/xcatha/set.json': '\uFEFF{"set":"a"}' };
  machine(t, { files });
  t.equal(localSetId(), 'a');
  t.equal(staticHostname(), 'mn1');
});

test('the set-up refuses a cfgloc that xCAT cannot read', async (t) => {
  const text = 'Pg:dbname=xcatdb;host=10.88.0.100|xcatadm|secret\r\n';
  t.match(
    printed(engineProblem)('postgresql', '10.88.0.100', text, { held: [], hosts: '' }),
    /cfgloc has CRLF line ends/,
  );
});

test('a cfgloc with a BOM degrades a running xcat-db, fails its start, and is reported by check', async (t) => {
  const good = await passiveFacts();
  const files = Object.fromEntries(['site', 'policy', 'nodelist'].map((table) => [`/etc/xcat/${table}.sqlite`, '']));
  const node = machine(t, { files });
  t.match(await node.run(xcatDb, 'start'), { code: 0 });
  const text = '\uFEFFSQLite:/etc/xcat\n';
  writeFileSync('/etc/xcat/cfgloc', text);
  const reason = /^\[bad-cfgloc\] .*byte order mark/;
  t.match(await node.run(xcatDb, 'monitor', {}, 10), { code: 190, reason });
  t.match(await node.run(xcatDb, 'stop'), { code: 0 });
  t.match(await node.run(xcatDb, 'start'), { code: 1, reason });
  const facts = { ...good, cfgloc: { known: parseCfgloc(text) } };
  t.match(resultOf('database-cfgloc', facts), { state: 'problem', evidence: /byte order mark/ });
});

test('a manifest with a newer layout asks for an upgrade', async (t) => {
  const good = await passiveFacts();
  machine(t, { files: { '/shared/.xcatha/manifest.json': '{"layout":2}' } });
  const storage = await fact(() => readManifest('/shared', Deadline.in(60_000)))();
  if ('known' in storage) throw new Error('the manifest was accepted');
  t.match(resultOf('storage-answers', { ...good, storage }), {
    state: 'problem',
    evidence: /^upgrade xcatha on this node: .* has layout 2/,
    advice: /^upgrade xcatha/,
  });
});
