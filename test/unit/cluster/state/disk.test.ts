import { test } from 'tap';
import { deviceToGuard } from '../../../../lib/cluster/state/disk';
import { cib } from '../sources';

const path = '/dev/mapper/xcat';
const resource = (id: string, type: string, device: string) => `<primitive id="${id}" type="${type}">
  <instance_attributes id="${id}-i"><nvpair id="${id}-d" name="device" value="${device}"/></instance_attributes></primitive>`;
const disk = (device = path) => resource('xcat-disk', 'xcat-shareddata', device);
const filesystem = (device = path) => resource('fs-xcat', 'Filesystem', device);
const order = '<rsc_order id="o" first="xcat-disk" then="fs-xcat"/>';
const colocation = '<rsc_colocation id="c" rsc="fs-xcat" with-rsc="xcat-disk" score="INFINITY"/>';
const ban = (node: string) =>
  `<rsc_location id="g-xcat-not-on-${node}" rsc="g-xcat" node="${node}" score="-INFINITY"/>`;

async function guarded(resources: string, constraints = order + colocation): Promise<string | undefined> {
  return deviceToGuard(await cib(resources, constraints));
}

test('a disk is guarded only if xcat-disk starts before each of its mounts', async (t) => {
  t.equal(await guarded(disk() + filesystem()), path);
  t.equal(await guarded(filesystem()), undefined, 'xcat-disk was deleted');
  t.equal(await guarded(disk() + filesystem('/dev/mapper/new')), undefined, 'the resources name different devices');
  t.equal(await guarded(disk() + filesystem(), order), undefined, 'they may run on different nodes');
  t.equal(await guarded(disk() + filesystem(), colocation), undefined, 'they may start in any order');
  t.equal(await guarded(disk('/srv/image') + filesystem('/srv/image')), undefined, 'an image file has no flag');
});

test('a disk is not guarded while the set-up needs it mounted by hand', async (t) => {
  t.equal(await guarded(disk() + filesystem(), order + colocation + ban('mn2')), path);
  t.equal(await guarded(disk() + filesystem(), order + colocation + ban('mn1') + ban('mn2')), undefined);
});

test("the disk of a site's own Filesystem resource is guarded too, also if that names it by an option of mount", async (t) => {
  const below = `${order}${colocation}<rsc_order id="g-xcat-after-storage" first="fs-xcat" then="g-xcat"/>`;
  const ofSite = (device: string, mounted = device) =>
    guarded(disk(device) + resource('store', 'Filesystem', mounted), below.replaceAll('fs-xcat', 'store'));
  t.equal(await ofSite(path), path);
  t.equal(await ofSite('/dev/disk/by-label/xcat', '-L xcat'), '/dev/disk/by-label/xcat');
  t.equal(await ofSite(path, '/dev/mapper/new'), undefined);
});
