import { appendFileSync } from 'node:fs';
import { test } from 'tap';
import { removeSavedLines } from '../../../lib/resources/saved-state/hosts-entries';
import { restoreHostsEntries, saveInitialHostsEntries } from '../../../lib/resources/saved-state/saved-hosts';
import type { Interface, LineForm } from '../../xcat-double/services/hosts-edit';
import { base, cn1, cn9, deleteNode, edit, entries, pair, read, site, withNodes } from './hosts-pair';

const forms: Readonly<Record<string, readonly [Interface, LineForm?]>> = {
  default: [cn9],
  '-l': [cn9, { longFirst: true }],
  '-o': [cn9, { aliasesFirst: true }],
  aliases: [{ ...cn9, aliases: 'login,gate' }],
  '-l -a with aliases': [
    { ...cn9, aliases: 'login' },
    { longFirst: true, longAliases: true },
  ],
  '-o with aliases': [{ ...cn9, aliases: 'login gate' }, { aliasesFirst: true }],
  'an alias in another domain': [{ ...cn9, aliases: 'www.example.org' }],
  'no domain': [{ ...cn9, domain: '' }],
  '-l with no domain': [{ ...cn9, domain: '' }, { longFirst: true }],
  'a nic with aliases': [{ address: '10.1.0.19', name: 'ib-cn9', domain: 'fast', aliases: 'mpi9' }],
  '-m': [{ ...cn9, address: 'fe80::5054:00ff:fe00:0019' }],
};

for (const [name, [node, form]] of Object.entries(forms)) {
  const production = withNodes(base, [cn1, node], form);

  test(`${name}: the line follows each failover unchanged until its node is removed`, async (t) => {
    const { move, nodes, remove } = await pair(t, production);
    t.strictSame(entries(read()), entries(production), 'after the adoption');
    await move();
    t.strictSame(entries(read()), entries(production), 'on the other host');
    deleteNode(node);
    nodes.delete('cn9');
    const expected = entries(read());
    await move();
    t.strictSame(entries(read()), expected, 'on the host whose own file has the line');
    await remove();
    t.strictSame(entries(read()), expected, 'after remove');
  });

  test(`${name}: a removed node does not come from the other host's copy of the file after a power cut`, async (t) => {
    const { move, save, nodes } = await pair(t, production, production);
    deleteNode(node);
    nodes.delete('cn9');
    await save();
    for (const end of ['power cut', 'stop'] as const) {
      await move(end);
      t.strictSame(entries(read()), entries(withNodes(base, [cn1], form)), end);
    }
  });
}

test('a changed address, alias or form replaces the former line', async (t) => {
  const nic = { address: '10.1.0.19', name: 'cn9-ib0', domain: 'fast', aliases: 'mpi9' };
  const { move } = await pair(t, withNodes(base, [cn1, { ...cn9, aliases: 'old' }, nic]));
  await move();
  edit((text) =>
    withNodes(text, [cn1, { ...cn9, aliases: 'new' }, { ...nic, address: '10.1.0.29' }], { longFirst: true }),
  );
  const expected = entries(read());
  await move();
  t.strictSame(entries(read()), expected);
});

test("a hand-written line is removed with its node, but is kept in the host's original file", async (t) => {
  const own = `${base}10.0.0.19\tcn9 # rack 3\n`;
  const { move, stop, host, remove, start } = await pair(t, own);
  await move();
  deleteNode(cn9);
  await move();
  t.notMatch(read(), 'cn9');
  await stop();
  t.equal(read(), own);
  await start();
  await remove();
  t.has(host.files(), { '/etc/hosts': base, '/etc/hosts.xcatha-before': own });
});

test('a node removed by a release that kept no history does not reappear', async (t) => {
  const { stop, start, savedState } = await pair(t, withNodes(base, [cn1, { ...cn9, aliases: 'login' }]));
  await stop();
  await savedState.write('hosts', ['10.0.0.11 cn1 cn1.cluster ']);
  await start();
  t.notMatch(read(), 'cn9');
});

test('nodes removed before a history was kept do not reappear at any start', async (t) => {
  const own = withNodes(base, [cn1]);
  const { move, save, savedState } = await pair(t, own, withNodes(own, [cn9], { longFirst: true }));
  for (const time of ['first', 'after an upgrade while the host was active', 'later']) {
    await move();
    t.notMatch(read(), 'cn9', time);
    if (time === 'first') await savedState.remove('hosts-history').then(save);
    await move();
  }
});

test("after makehosts -n on one host, the other one keeps both hosts' names, and the lines that only it had", async (t) => {
  const hosts = ['left', 'right'].map((name, index) => ({ name, address: `10.0.0.${index + 2}`, domain: 'cluster' }));
  const common = '10.0.0.9 nas.cluster nas\n';
  const own = `${withNodes(base, hosts)}10.0.0.8\tpdu pdu.cluster power\n`;
  const right = withNodes(own + common, [cn9]);
  const { move, stop } = await pair(t, withNodes(base + common, [...hosts, cn1, cn9]), right);
  edit(() => withNodes('127.0.0.1 localhost\n', [cn1]));
  await move();
  t.strictSame(entries(read()), entries(withNodes(own, [cn1])));
  await stop();
  t.equal(read(), right, 'its own file is complete');
});

test('each host keeps its own address for a name', async (t) => {
  const [left, right] = ['10.7.1.1 nas nas.cluster store', '10.7.2.1 nas nas.cluster store'];
  const { move } = await pair(t, `${withNodes(base, [cn1])}${left}\n`, `${base}${right}\n`);
  for (const line of [right, left, right]) {
    await move();
    t.strictSame(read().match(/^.* nas .*$/gm), [line]);
  }
});

test('an additional address of a name follows a failover', async (t) => {
  const own = `${withNodes(base, [cn1])}10.0.0.9 nas\n`;
  const further = '10.1.0.9 nas\nfd00::9 nas\n';
  const { move } = await pair(t, own + further, `${own}fd00::11 cn1\n`);
  await move();
  t.strictSame(entries(read()), entries(`${own}${further}fd00::11 cn1\n`));
});

test('a line in the makehosts format that was added on the passive host is kept', async (t) => {
  const { move, disks } = await pair(t, withNodes(base, [cn1]));
  await move();
  disks.left += '10.0.0.70 printer printer.cluster \n';
  await move();
  t.match(read(), '10.0.0.70 printer printer.cluster ');
});

for (const end of ['stop', 'power cut'] as const) {
  test(`${end}: unsaved hand-written lines stay on their host`, async (t) => {
    const { move, save, disks } = await pair(t, withNodes(base, [cn1]));
    await move();
    const inBlock = '# cn1 is on loan\n10.0.0.80 my_printer\n';
    edit((text) => text.replace('# END', `${inBlock}# END`));
    appendFileSync('/etc/hosts', '127.0.0.1 cn9\n');
    await save();
    const late = end === 'stop' ? '' : '10.0.0.19\tcn9\n';
    appendFileSync('/etc/hosts', late);
    await move(end);
    t.equal(disks.right, `${inBlock}${base}127.0.0.1 cn9\n${late}`);
  });
}

test("the host's own lines survive a power cut while makehosts rewrites the file", async (t) => {
  const own = `${base}10.0.0.80 my_printer\n`;
  const { move, disks } = await pair(t, withNodes(base, [cn1, { ...cn9, aliases: 'login' }]), own);
  for (const [end, zeros] of [
    ['cn9 cn9.clu', ''],
    ['10.0.0.3 right\n', '\0\0\0'],
  ] as const) {
    await move();
    edit((text) => text.slice(0, text.indexOf(end) + end.length) + zeros);
    await move('power cut');
    t.equal(disks.right, own);
  }
});

test('after a power cut, a last line without a newline stays', async (t) => {
  const { move, disks } = await pair(t, withNodes(base, [cn1]));
  appendFileSync('/etc/hosts', '10.0.0.80 my_printer');
  await move('power cut');
  t.equal(disks.left, `${withNodes(base, [cn1])}10.0.0.80 my_printer`);
});

test("after a repeated start has failed, the stop removes the other host's entries from /etc/hosts", async (t) => {
  const { move, stop, host, savedState } = await pair(t, `${withNodes(base, [cn1])}10.0.0.9 nas\n`);
  await move();
  host.refuse('write /etc/hosts');
  await t.rejects(restoreHostsEntries(site, 'always', true, savedState, savedState.deadline), /i\/o error/);
  host.refuse(undefined);
  await stop();
  t.equal(read(), base);
});

test('makehosts runs at the first start if /etc/hosts has no node entries', async (t) => {
  await pair(t, base);
  t.equal(read(), withNodes(base, [cn1, cn9]));
});

test('makehosts runs at the first start if the tables come from another host', async (t) => {
  const { stop, start, savedState } = await pair(t, withNodes(base, [cn1]));
  await stop();
  await savedState.remove('hosts');
  await saveInitialHostsEntries(site, savedState, false);
  await start();
  t.equal(read(), withNodes(base, [cn1, cn9]));
});

test('a file beyond the limit is refused; it and the saved entries stay as they are', async (t) => {
  const { move, save, savedState } = await pair(t, withNodes(base, [cn1]));
  await move();
  const saved = await savedState.read('hosts');
  appendFileSync('/etc/hosts', `10.0.0.19 cn9 cn9.cluster \n#${'-'.repeat(32 * 1024 * 1024)}\n`);
  const text = read();
  for (const work of [save, removeSavedLines])
    await t.rejects(work(), /\/etc\/hosts is larger than the limit of 32 MiB/);
  t.ok(read() === text);
  t.strictSame(await savedState.read('hosts'), saved);
});
