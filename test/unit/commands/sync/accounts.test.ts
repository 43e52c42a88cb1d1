import { test } from 'tap';
import { read, write } from '../../resources/host-files/pair';
import { backupsOf, syncHosts } from './hosts';

const base = { passwd: 'root:x:0:0::/root:/bin/sh\n', shadow: 'root:*:1::::::\n', group: 'root:x:0:\nsudo:x:27:\n' };
const withInstaller = {
  passwd: `${base.passwd}installer:x:1000:1000::/home/installer:/bin/sh\n`,
  shadow: `${base.shadow}installer:$6$secret:1::::::\n`,
  group: 'root:x:0:\nsudo:x:27:installer\ninstaller:x:1000:\n',
};
const inEtc = (files: object) =>
  Object.fromEntries(Object.entries(files).map(([name, text]) => [`/etc/${name}`, text]));
const accountFiles = () => Object.fromEntries(Object.keys(base).map((name) => [name, read(`/etc/${name}`)]));

/** mn1 is active, and both hosts have listed their accounts. */
async function listedHosts(t, first: object, second: object) {
  const hosts = syncHosts(t, inEtc(first), inEtc(second));
  hosts.pair.ignored = [];
  await hosts.pair.activate('mn1');
  const { active, passive } = await hosts.pair.compare();
  hosts.moving = { mn1: { savedFiles: active.savedFiles }, mn2: { movesFiles: true, ownFiles: passive.ownFiles } };
  return hosts;
}

test('on the host that has an account of its own, sync gives it to the pair', async (t) => {
  const hosts = await listedHosts(t, base, withInstaller);
  const { text } = await hosts.sync('mn2', ['user:installer']);
  t.match(text, 'copy user installer');
  t.notMatch(text, 'secret');
  t.strictSame(hosts.on('mn1') && accountFiles(), withInstaller);
});

test('on the other host, sync deletes it, and keeps the former files', async (t) => {
  const hosts = await listedHosts(t, base, withInstaller);
  t.match((await hosts.sync('mn1', ['user:installer'])).text, 'delete user installer');
  t.strictSame(hosts.on('mn2') && accountFiles(), base);
  t.ok(backupsOf('/etc/shadow').includes(withInstaller.shadow));
});

test('an account is not copied onto the id of another', async (t) => {
  const first = { ...base, passwd: `${base.passwd}ann:x:1000:0::/:/bin/sh\n`, shadow: `${base.shadow}ann:*:1::::::\n` };
  const hosts = await listedHosts(t, first, withInstaller);
  await t.rejects(hosts.sync('mn2', ['user:installer']), /UID 1000 is user ann/);
  t.strictSame(hosts.on('mn1') && accountFiles(), first);
});

test('a deletion that the active node holds is confirmed only by name', async (t) => {
  const hosts = await listedHosts(t, withInstaller, withInstaller);
  write('/etc/passwd', base.passwd);
  await hosts.pair.settle('save');
  await hosts.sync('mn1');
  t.match(hosts.pair.report().unsettled, [{ name: '/etc/passwd' }]);
  t.match((await hosts.sync('mn1', ['/etc/passwd'])).text, /lost\s+user:installer/);
  t.strictSame(hosts.pair.report().unsettled, []);
});
