import fs from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { copyIso, isosOnHost } from '../../../../lib/xcat/files/linked-isos';
import { livedInFiles, writeFiles } from '../../commands/backup/lived-in-files';

const name = 'ubuntu24.04/x86_64/install.iso';

function siteOf(t: Test) {
  const { top, directory, install } = livedInFiles(t);
  writeFiles(top, { 'isos/live.iso': 'the ISO', 'install/isos/live.iso': 'shared', alias: `-> ${install}/isos` });
  const link = join(install, name);
  const found = () => isosOnHost(directory, [install]);
  const linkedTo = (target: string) => {
    fs.rmSync(link, { force: true });
    writeFiles(install, { [name]: `-> ${target}` });
    return found();
  };
  return { top, directory, install, link, found, linkedTo };
}

test('a link counts only if the other host could not follow it', async (t) => {
  const { top, directory, install, link, linkedTo } = siteOf(t);
  t.strictSame(linkedTo(`${top}/isos/live.iso`), [{ link, target: `${top}/isos/live.iso`, bytes: 7 }]);
  t.match(linkedTo(`${top}/alias/live.iso`), [{ link }], 'through a link of this host');
  for (const target of [`${install}/isos/live.iso`, `${directory}${install}/isos/live.iso`, '../../isos/live.iso'])
    t.strictSame(linkedTo(target), [], target);
  for (const target of [`${top}/deleted.iso`, `${top}/isos`, 'install.iso', '/proc/version'])
    t.strictSame(linkedTo(target), [], target);
});

test("another user's link does not count", async (t) => {
  const { top, linkedTo } = siteOf(t);
  const other = process.getuid() + 1;
  t.capture(process, 'getuid', () => other);
  t.strictSame(linkedTo(`${top}/isos/live.iso`), []);
});

test('a copy that the web server can read takes the place of the link', async (t) => {
  const { top, link, found, linkedTo } = siteOf(t);
  fs.chmodSync(`${top}/isos/live.iso`, 0o600);
  const [iso] = linkedTo(`${top}/isos/live.iso`);
  writeFiles(join(link, '..'), { '.install.iso.xcatha-7': 'of a copy that was killed' });
  await copyIso(iso);
  t.equal(fs.lstatSync(link).mode, 0o100644);
  for (const file of [link, iso.target]) t.equal(fs.readFileSync(file, 'utf8'), 'the ISO');
  t.strictSame(fs.readdirSync(join(link, '..')), ['install.iso']);
  t.strictSame(found(), []);
});

test('the link stays if the storage is short of space, or if the copy fails', async (t) => {
  const { top, link, linkedTo } = siteOf(t);
  const [iso] = linkedTo(`${top}/isos/live.iso`);
  await t.rejects(copyIso({ ...iso, bytes: 2 ** 60 }), /are free/);
  fs.rmSync(iso.target);
  await t.rejects(copyIso(iso), /No such file/);
  t.equal(fs.readlinkSync(link), iso.target);
  t.strictSame(fs.readdirSync(join(link, '..')), ['install.iso']);
});

test('the link of a later copycds is not replaced with the earlier ISO', async (t) => {
  const { top, link, linkedTo } = siteOf(t);
  const [iso] = linkedTo(`${top}/isos/live.iso`);
  writeFiles(top, { 'isos/next.iso': 'next' });
  linkedTo(`${top}/isos/next.iso`);
  await copyIso(iso);
  t.equal(fs.readlinkSync(link), `${top}/isos/next.iso`);
});
