import { test } from 'tap';
import { directoryFacts } from '../../../../lib/host/storage/directory';
import { unmanagedDiskProblem } from '../../../../lib/inspection/rules/mounts';
import { Deadline } from '../../../../lib/ocf/deadline';
import { machine } from '../../agents/machine';
import { cib } from '../../cluster/sources';

const disk = '3 1 8:16 / /srv/xcat rw - ext4 /dev/sdb rw';
const mounter = `<primitive id="mounter" type="Filesystem"><instance_attributes id="i">
  <nvpair id="p" name="directory" value="/srv/xcat"/></instance_attributes></primitive>`;
const refused = /^\/srv\/xcat is on \/dev\/sdb \(ext4\), which only one host may mount/;

const cases = [
  { name: 'a disk', mount: disk, hasNode: true, evidence: refused },
  { name: 'a disk that has been renamed', mount: disk, evidence: refused },
  { name: 'a disk that a container has mounted', mount: disk, dev: 'tmpfs', hasNode: true, evidence: refused },
  { name: 'the root file system', mount: '', evidence: /root file system/ },
  { name: "a directory of a container's host", mount: disk, dev: 'tmpfs' },
  { name: 'a disk with a Filesystem resource', mount: disk, hasNode: true, resources: mounter },
  { name: 'GFS2', mount: disk.replace('ext4', 'gfs2'), hasNode: true },
  { name: 'NFS', mount: '3 1 0:9 / /srv/xcat rw - nfs4 nas:/xcat rw' },
];

for (const { name, mount, dev = 'devtmpfs', hasNode, resources, evidence } of cases) {
  test(`${name} is ${evidence ? 'refused' : 'accepted'} without a storage option`, async (t) => {
    const configuration = await cib(resources);
    const mounts = `1 0 8:1 / / rw - ext4 /dev/sda1 rw\n2 1 0:5 / /dev rw - ${dev} ${dev} rw\n${mount}\n`;
    machine(t, {
      files: { '/proc/self/mountinfo': mounts, ...(hasNode && { '/dev/sdb': '' }) },
      programs: { stat: () => 'directory|755', readlink: () => '/srv/xcat', test: () => undefined },
    });
    const storage = await directoryFacts('/srv/xcat', Deadline.in(60_000));
    const finding = unmanagedDiskProblem('/srv/xcat', storage, configuration);
    if (evidence) t.match(finding?.evidence, evidence);
    else t.equal(finding, undefined);
  });
}
