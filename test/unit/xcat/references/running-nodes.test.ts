import { test } from 'tap';
import { readdressCommands } from '../../../../lib/xcat/references/running-nodes';

test("the command that edits the nodes' fstab covers only sources that a node can mount", async (t) => {
  const top = t.testdir({ images: {}, 'zones.conf': '' });
  const own = ['/etc/xcat', '/root/.xcat', '/etc/dhcp/site.conf', `${top}/zones.conf`];
  const shared = ['/install', ...own, '/tftpboot', `${top}/images`];
  const [, fstab = ''] = readdressCommands(new Map([['10.0.0.1', '10.0.0.100']]), ['cn1'], shared);
  t.strictSame(/:\((.*?)\)/.exec(fstab.replaceAll('\\.', '.'))?.[1]?.split('|'), [
    '/install',
    '/tftpboot',
    `${top}/images`,
  ]);
});
