import {
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { Fingerprinter } from '../../../../lib/host/files/fingerprint';
import { sharedStorage } from '../../../../lib/host/storage/storage';
import { Deadline } from '../../../../lib/ocf/deadline';

const lib = '../../../../lib';
const key = Buffer.from('key');
const limit = () => Deadline.in(60_000);

/** Hosts that are active in turn. `sync` stands for the sources of whichever is. */
function pair(t: Test) {
  const top = t.testdir({ shared: { '.xcatha': {} }, sync: { key: 'old', "it's [1]": 'other' } });
  const [directory, sync] = [join(top, 'shared'), join(top, 'sync')];
  let [active, record]: [string, unknown] = ['mn1', undefined];
  const state = {
    directory,
    deadline: limit(),
    storage: sharedStorage(directory, limit(), 60_000),
    read: async () => record,
    write: async (_name: string, value: unknown) => {
      record = value;
    },
  };
  const { saveSources, unsettledSources } = t.mockRequire(`${lib}/readiness/comparison/saved-sources`, {
    [`${lib}/host/run-state`]: { ...require(`${lib}/host/run-state`), bootId: () => `boot-${active}` },
    [`${lib}/resources/saved-state/saved-state`]: { openSavedState: async () => state },
    [`${lib}/resources/shared-data/owner`]: { actionOwnerId: () => ({ node: active }) },
  });
  const copies = join(directory, '.xcatha/synclist-sources');
  return {
    sync,
    copies,
    ofMn1: (name: string) => join(copies, 'boot-mn1', sync, name),
    write: (name: string, text: string) => writeFileSync(join(sync, name), text),
    activate(node: string) {
      active = node;
    },
    save(sources = [sync]) {
      const printer = new Fingerprinter(key, {}, { files: 100, reading: limit(), skipped: [] });
      const synclists = printer.list({ patterns: sources, isLeftOut: () => false });
      return saveSources({ scope: { tables: { sources } }, sections: { synclists } }, key, limit());
    },
    reported: async () => (await unsettledSources(key, limit())).map(({ evidence }) => evidence),
  };
}

test('without sources nothing is written', async (t) => {
  const hosts = pair(t);
  t.equal(await hosts.save([]), false);
  t.notOk(existsSync(hosts.copies));
});

test("the active node's own edits are saved where only root can read them, and are not reported", async (t) => {
  const hosts = pair(t);
  await hosts.save();
  hosts.write('key', 'new');
  t.strictSame(await hosts.reported(), []);
  t.equal(await hosts.save(), false);
  t.equal(readFileSync(hosts.ofMn1('key'), 'utf8'), 'new');
  t.equal(statSync(hosts.copies).mode & 0o777, 0o700);
});

test('the next node drops a copy that equals its files, also with links, and may then edit them', async (t) => {
  const hosts = pair(t);
  for (const target of ['key', 'missing']) symlinkSync(target, join(hosts.sync, `to-${target}`));
  await hosts.save();
  hosts.activate('mn2');
  t.strictSame(await hosts.reported(), []);
  t.equal(await hosts.save(), false);
  t.notOk(existsSync(hosts.ofMn1('key')));
  hosts.write('key', 'by mn2');
  t.strictSame(await hosts.reported(), []);
});

test('a source that differs or is missing stays saved and reported, until it is the same', async (t) => {
  const hosts = pair(t);
  await hosts.save();
  hosts.activate('mn2');
  hosts.write('key', 'stale');
  rmSync(join(hosts.sync, "it's [1]"));
  t.match(await hosts.reported(), [/when mn1 was active: .*it's \[1\] and .*\/key$/]);
  t.equal(await hosts.save(), true);
  t.equal(readFileSync(hosts.ofMn1('key'), 'utf8'), 'old');
  hosts.write('key', 'old');
  t.match(await hosts.reported(), [/active: [^,]*it's \[1\]$/]);
  hosts.write("it's [1]", 'other');
  t.equal(await hosts.save(), false);
});

test('a copy that the administrator has moved away is settled', async (t) => {
  const hosts = pair(t);
  await hosts.save();
  hosts.activate('mn2');
  hosts.write('key', 'kept');
  rmSync(join(hosts.copies, 'boot-mn1'), { recursive: true });
  t.strictSame(await hosts.reported(), []);
  t.equal(await hosts.save(), false);
});

test('what exceeds the limit is left out, and the small files are saved', async (t) => {
  const hosts = pair(t);
  mkdirSync(join(hosts.sync, 'a'));
  hosts.write('a/large', '');
  truncateSync(join(hosts.sync, 'a/large'), 101 * 1024 * 1024);
  await hosts.save();
  t.strictSame(['a/large', 'key'].map(hosts.ofMn1).map(existsSync), [false, true]);
});
