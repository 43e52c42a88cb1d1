import { test } from 'tap';
import { fileSystemProblems, mountCommand, parseFileSystem } from '../../../../lib/cluster/configuration/storage';
import { generate } from '../../../../lib/commands/cli/generate';
import { optionMismatches, resolveOptions } from '../../../../lib/commands/setup/resolve-options';
import { options, record } from '../../commands/setup/samples';
import { templates } from '../sources';

const uuid = '3e6be9de-8139-41d1-9106-a43f08d823a6';
const raw = String.raw;

/** What is typed, and its link below /dev/disk. */
const spellings: readonly (readonly [string, string])[] = [
  [`UUID=${uuid}`, `by-uuid/${uuid}`],
  [`UUID="${uuid}"`, `by-uuid/${uuid}`],
  [`UUID='${uuid}'`, `by-uuid/${uuid}`],
  [`uuid=${uuid.toUpperCase()}`, `by-uuid/${uuid}`],
  ['UUID=A40D-85E7', 'by-uuid/A40D-85E7'],
  ['PARTUUID=6C586E13-01', 'by-partuuid/6c586e13-01'],
  ['ID=wwn-0x5000C500a1b2c3d4-part1', 'by-id/wwn-0x5000C500a1b2c3d4-part1'],
  ['PARTLABEL="Linux filesystem"', raw`by-partlabel/Linux\x20filesystem`],
  ['LABEL=xCAT', 'by-label/xCAT'],
  ['LABEL=a#+-.:=@_z', 'by-label/a#+-.:=@_z'],
  ['LABEL=/srv/xcat', raw`by-label/\x2fsrv\x2fxcat`],
  ['LABEL=a,b&c', raw`by-label/a\x2cb\x26c`],
  ['LABEL=xcat data', raw`by-label/xcat\x20data`],
  [raw`LABEL=xcat\040data`, raw`by-label/xcat\x20data`],
  [raw`LABEL="xcat\x20data"`, raw`by-label/xcat\x20data`],
  [raw`LABEL=xcat\ data`, raw`by-label/xcat\x20data`],
  [raw`LABEL="a\"b\\040"`, raw`by-label/a\x22b\x5c040`],
  [raw`LABEL=a\b`, raw`by-label/a\x5cb`],
  ["LABEL=it's", raw`by-label/it\x27s`],
  ['LABEL=Grüße', 'by-label/Grüße'],
  ['LABEL="GrM-CM-<M-CM-^_e"', 'by-label/Grüße'],
  [raw`LABEL=GrM-CM-\<M-CM-^_e`, 'by-label/Grüße'],
  [raw`LABEL="Gr\xc3\xbc\xc3\x9fe"`, 'by-label/Grüße'],
  [raw`LABEL=caf\351`, raw`by-label/caf\xe9`],
  ['LABEL=LVM-VM-01', 'by-label/LVM-VM-01'],
];

test('a tag becomes the link that udev makes for it', async (t) => {
  for (const [device, link] of spellings) {
    t.same(fileSystemProblems({ device, fstype: 'xfs' }), [], device);
    t.equal(parseFileSystem({ device, fstype: 'xfs' })?.device, `/dev/disk/${link}`, device);
  }
});

test('paths and NFS exports stay as they are', async (t) => {
  for (const device of ['/dev/sdb1', raw`/dev/disk/by-label/a\x20b`, 'filer:/LABEL=a']) {
    t.same(fileSystemProblems({ device, fstype: 'xfs' }), [], device);
    t.equal(parseFileSystem({ device, fstype: 'xfs' })?.device, device);
  }
});

test('a malformed or unknown device tag is refused', async (t) => {
  const wrong = ['UUID=', 'LABEL=""', 'LABEL="open', 'LABEL=..', 'LABEL=a\nb', 'UUID=../sda', 'UUID=a:/b', 'TYPE=xfs'];
  for (const device of [...wrong, `UUID=${uuid} TYPE=xfs`, `LABEL="xcat" UUID="${uuid}"`]) {
    t.match(fileSystemProblems({ device, fstype: 'xfs' }), [/^--device must be/], JSON.stringify(device));
  }
});

test('generate writes the link in every format', async (t) => {
  for (const format of ['crm', 'pcs', 'cib']) {
    const site = { format, directory: '/shared', ip: '10.0.0.100', fencing: true, templates };
    const text = await generate({ ...site, device: `UUID="${uuid}"`, fstype: 'xfs' });
    t.match(text, `/dev/disk/by-uuid/${uuid}`, format);
    t.notMatch(text, 'UUID=', format);
  }
});

test('a tag that an earlier release recorded is the same device as its link', async (t) => {
  const records = [{ ...record, filesystem: { device: `UUID=${uuid}`, type: 'xfs' } }];
  const link = `/dev/disk/by-uuid/${uuid}`;
  for (const given of [{}, { device: `UUID=${uuid}`, fstype: 'xfs' }, { device: link, fstype: 'xfs' }]) {
    const settled = resolveOptions({ ...options, ...given }, records);
    t.same(settled.filesystem, { device: link, type: 'xfs' });
    t.same(optionMismatches(settled, records), []);
  }
  const other = resolveOptions({ ...options, device: 'LABEL=other', fstype: 'xfs' }, records);
  t.match(optionMismatches(other, records), [{ evidence: /^--device is \/dev\/disk\/by-label\/other xfs here/ }]);
});

test('the mount command that is advised can be pasted into a shell', async (t) => {
  const command = mountCommand({ device: raw`/dev/disk/by-label/a\x20b`, type: 'xfs' }, '/shared');
  t.equal(command, raw`mount -t xfs '/dev/disk/by-label/a\x20b' /shared`);
});
