import { dirname } from 'node:path';
import { test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { check, problemsOf } from './support/check-results';
import { Site } from './support/site';

// A site whose xCAT uses other directories and ports than the usual ones.

const bindConfig = '/etc/site-dns/named.conf';
const settings = {
  ...{ xcatdport: 4001, xcatiport: 4002, httpport: 8080 },
  ...{ installdir: '/srv/install', tftpdir: '/srv/tftp', xcatconfdir: '/srv/xcat-conf' },
  ...{ bindconf: bindConfig, binddir: '/srv/zones', bindzones: '/srv/zones' },
};
const files = ['/srv/install/file', '/srv/tftp/file', '/srv/images/compute/file'];

test("a pair works with non-default directories and ports in xCAT's tables", async (t) => {
  const site = await Site.fresh('places', (line) => t.comment(line));
  t.teardown(() => site.lab.down());
  const [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  const outside = async (node: LabNode) => (await check(node)).find(({ id }) => id === 'data-outside');
  const idle = (node: LabNode) => node.run(['crm_resource', '--wait', '--timeout=300'], { timeoutMs: 310_000 });
  const resolves = async (name: string, address: string) =>
    t.equal(await site.client.resolve(`${name}.${site.lab.domain}`), address, `${name} resolves`);
  await prepare(site, mn1, mn2);

  await t.test('the first start is on the second node if the first is in standby', async (t) => {
    await mn1.run(['crm', 'node', 'standby', 'mn1']);
    await idle(mn1);
    await site.setUp('mn1');
    await site.setUp('mn2');
    await site.waitActive('mn2');
    await mn2.run(['crm', 'node', 'online', 'mn1']);
    await idle(mn2);
    t.equal(await mn2.run(['cat', ...files]), 'first\n'.repeat(files.length));
    t.match(await mn2.run(['pgrep', '--list-full', '--ignore-case', 'in.tftpd']), '/srv/tftp');
    t.match(await mn2.run(['ls', `${site.directory}/srv/zones`]), /^db\./);
    t.not((await mn2.exec(['test', '-e', `${site.directory}/shared`])).code, 0, 'other shared storage is not copied');
    t.same(await problemsOf(mn2), []);
    t.match(await outside(mn2), { state: 'ok' });
    t.notMatch(await mn2.run(['crm_mon', '-1', '--failcounts']), /Failed|fail-count/);
  });
  await resolves('cn1', '10.88.0.11');

  await t.test('an image that is defined later is reported, and the set-up shares it', async (t) => {
    await addFile(mn2, '/srv/images/gpu/file');
    await site.xcat(mn2, 'chtab', 'imagename=gpu', 'linuximage.rootimgdir=/srv/images/gpu');
    t.match(await outside(mn2), { state: 'warning', evidence: /rootimgdir of gpu/, advice: /run xcatha-setup again/ });
    await site.setUp('mn2');
    await idle(mn2);
    t.match(await outside(mn2), { state: 'ok' });
  });

  await t.test('after a power cut, the first node has the new image and the DNS configuration', async (t) => {
    await mn2.run(['sh', '-c', `echo '// edited' >>${bindConfig}`]);
    const saved = `${site.directory}/.xcatha/luggage/service-named.json`;
    await waitUntil(async () => (await mn2.readFile(saved)).includes('// edited'), 120_000, 'site.bindconf is saved');
    await mn2.powerCut();
    await site.waitActive('mn1');
    await idle(mn1);
    t.equal(await mn1.readFile('/srv/images/gpu/file'), 'first\n');
    t.match(await mn1.readFile(bindConfig), '// edited', 'the configuration of DNS was not regenerated');
    t.notMatch(await mn1.run(['crm_mon', '-1', '--failcounts']), /Failed Resource|fail-count/);
  });
  await resolves('cn1', '10.88.0.11');

  await t.test('the removal copies the new image back', async (t) => {
    await mn1.writeFile('/srv/tftp/file', 'second\n');
    await mn1.run(['xcatha-setup', 'remove', '--yes'], { timeoutMs: 600_000 });
    t.notMatch(await mn1.readFile('/proc/self/mountinfo'), / \/srv\//);
    t.equal(await mn1.run(['cat', '/srv/tftp/file', '/srv/images/gpu/file']), 'second\nfirst\n');
    t.match(await mn1.run(['dig', '+short', `@${mn1.address}`, `cn1.${site.lab.domain}`]), '10.88.0.11');
  });
});

/** The second node gets only the files that are not shared: the configuration of Apache and of the named unit. */
async function prepare(site: Site, mn1: LabNode, mn2: LabNode): Promise<void> {
  for (const file of [...files, '/shared/mirror/file']) await addFile(mn1, file);
  await mn1.run(['install', '-d', '-g', 'bind', '-m', '775', '/srv/zones', '/etc/site-dns']);
  await mn1.run(['cp', '-a', '/install/postscripts', '/srv/install']);
  await mn1.run(['install', '-d', '/srv/xcat-conf']);
  await mn1.run(['cp', '-a', '/etc/xcat/cert', '/srv/xcat-conf']);
  const image = ['linuximage.rootimgdir=/srv/images/compute', 'linuximage.pkgdir=/shared/mirror,http://mirror/updates'];
  await site.xcat(mn1, 'chtab', 'imagename=compute', ...image);
  await site.xcat(mn1, 'chdef', '-t', 'site', ...Object.entries(settings).map((pair) => pair.join('=')));
  await mn1.run(['systemctl', 'restart', 'xcatd']);
  for (const node of [mn1, mn2]) {
    await node.run(['sh', '-c', 'echo export XCATHOST=localhost:4001 >>/etc/profile.d/xcat.sh']);
    await node.run(['sed', '-i', 's/^Listen 80$/Listen 8080/', '/etc/apache2/ports.conf']);
    await node.writeFile('/etc/default/named', `OPTIONS="-u bind -c ${bindConfig}"\n`);
  }
  // Its packages were installed in another order.
  const renumber =
    'old=$(id -g bind); groupmod -g 953 bind; find /etc /var /run -xdev -gid "$old" -exec chgrp -h bind {} +';
  await mn2.run(['sh', '-c', renumber]);
}

async function addFile(node: LabNode, path: string): Promise<void> {
  await node.run(['mkdir', '-p', dirname(path)]);
  await node.writeFile(path, 'first\n');
}
