import { type Test, test } from 'tap';
import { withFormerServers } from '../../../../lib/inspection/facts/former-servers';
import { Deadline } from '../../../../lib/ocf/deadline';
import { writeFiles } from '../../commands/backup/lived-in-files';
import { addressing, secondVip, vip } from '../../xcat/references/samples';

const diskless = (server: string) => `#!gpxe\n#netboot a-b\nimgargs kernel XCAT=${server}:3001\n`;

/** The replacements that are added for a site with these boot files. */
async function formerServers(t: Test, files: Record<string, string>, noderes: Record<string, string>[] = []) {
  const top = t.testdir();
  writeFiles(top, files);
  const tables = {
    site: [{ key: 'tftpdir', value: top }],
    nodelist: ['cn1', 'cn2'].map((node) => ({ node, groups: 'all' })),
    noderes: [{ node: 'all', xcatmaster: vip }, ...noderes],
  };
  const { exchange } = await withFormerServers(addressing, tables, [top], Deadline.in(60_000));
  return Object.fromEntries([...exchange].filter(([word]) => !addressing.exchange.has(word)));
}

test('an address that only the scripts of iPXE name is replaced by the virtual address of its network, or the main one', async (t) => {
  const files = {
    'xcat/ipxe/nodes/cn1': diskless('10.88.0.99'),
    'xcat/ipxe/nodes/cn2.uefi': '#!gpxe\nimgargs kernel inst.ks=http://192.0.2.7:80/install/autoinst/cn2\n',
    'xcat/ipxe/nets/10.89.0.0_24': '#!gpxe\nimgfetch -n kernel genesis.kernel xcatd=10.89.0.99:3001\n',
    'xcat/xnba/nets/10.89.0.0_24': `#!gpxe\nimgfetch -n kernel genesis xcatd=${secondVip}:3001\n`,
  };
  t.strictSame(await formerServers(t, files), { '10.88.0.99': vip, '192.0.2.7': vip, '10.89.0.99': secondVip });
});

test('an address stays if anything shows that it is meant', async (t) => {
  const files = { 'xcat/ipxe/nodes/cn1': diskless('10.88.0.99') };
  const cases = {
    'a table names it': [files, [{ node: 'rack2', xcatmaster: '10.88.0.99' }]],
    'the node has a service node': [files, [{ node: 'cn1', servicenode: 'sn1' }]],
    "another loader's file names it": [{ ...files, 'pxelinux.cfg/cn2': 'APPEND XCAT=10.88.0.99:3001\n' }, []],
    "the script is the site's own": [{ 'xcat/ipxe/menu.ipxe': '#!ipxe\nkernel k xcatd=192.0.2.5:3001\n' }, []],
    'it is a virtual address': [{ 'xcat/ipxe/nodes/cn1': diskless(secondVip) }, []],
  };
  for (const [reason, [siteFiles, noderes]] of Object.entries(cases))
    await t.test(reason, async (t) => t.strictSame(await formerServers(t, siteFiles, noderes), {}));
});
