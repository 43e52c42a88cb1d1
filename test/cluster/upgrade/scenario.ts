import { type Test, teardown, test } from 'tap';
import type { LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';
import type { Release } from '../../packaging/releases';
import { getLease, namesOnly } from '../clients/dhcp-client';
import { problemsOf } from '../support/check-results';
import { members, type Site, type SiteChoices } from '../support/site';
import { idle, install, invocations, limitMs, resourceIds, siteWithRelease } from './steps';

/** A pair that a release has set up is upgraded one node at a time, and used at each stage. */
export function upgradeFrom(release: Release, choices: SiteChoices): void {
  let site: Site;
  let mn1: LabNode;
  let mn2: LabNode;
  /** Keys of the site table, one written at each stage. */
  const written: string[] = [];

  teardown(() => site?.lab.down());

  test(`a pair is set up with ${release}`, async (t) => {
    site = await siteWithRelease(t, `upgrade-${release}`, release, choices);
    [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
    for (const node of [mn1, mn2]) await site.setUp(node.name);
    await moveTo(t, mn1);
  });

  test('the passive node is upgraded, and the management node moves there and back', async (t) => {
    await install(mn2, 'new');
    await moveTo(t, mn2);
    await moveTo(t, mn1);
  });

  test('the new set-up registers nothing that the other node cannot run', async (t) => {
    const [before, running] = [await resourceIds(mn1), await invocations(site, mn1)];
    const { code, stdout, stderr } = await mn2.exec(site.setupCommand, { timeoutMs: limitMs });
    t.comment(`exit code ${code}\n${stdout}${stderr}`);
    t.strictSame(await resourceIds(mn1), before);
    await idle(mn1);
    t.equal(await invocations(site, mn1), running, 'and restarts nothing');
    if (release === '3e3a6b7') t.match(stdout + stderr, /mn1.*(older|earlier|upgrade)/i, 'it names the node');
    await moveTo(t, mn2);
    await moveTo(t, mn1);
  });

  test('the management node is upgraded and set up while it serves, and only DHCP restarts', async (t) => {
    const before = await invocations(site, mn1);
    await install(mn1, 'new');
    await editStartTimeout('777s');
    // Up to 0.13.0, the set-up and a change of the address skipped the scripts of iPXE.
    const ipxe = '/tftpboot/xcat/ipxe/nodes';
    await mn1.run(['mkdir', '-p', ipxe]);
    for (const [name, server] of Object.entries({ adopted: mn1.address, readdressed: '10.88.0.99' }))
      await mn1.writeFile(`${ipxe}/${name}`, `#!gpxe\n#netboot a-b\nimgargs kernel XCAT=${server}:3001\n`);
    for (const node of [mn1, mn2]) await node.run(['xcatha-setup'], { timeoutMs: limitMs });
    await serves(t, mn1);
    for (const name of ['adopted', 'readdressed'])
      t.match(
        await mn1.readFile(`${ipxe}/${name}`),
        `XCAT=${site.lab.vip}:`,
        `the script of the ${name} node is corrected`,
      );
    for (const id of members) t.equal(await stallTimeout(id), '120s', `${id} has the default stall_timeout`);
    t.match(await operationOfData('start'), 'timeout="777s"', "the site's timeout stays");
    t.match(await operationOfData('stop'), 'timeout="180s"', "the release's timeout is raised");
    t.equal(await site.lab.cluster.activeNode('xcat-network'), 'mn1');
    t.equal(await invocations(site, mn1), before);
    t.equal((await mn1.run(['pgrep', '--count', '--exact', 'dhcpd'])).trim(), '1', 'the old dhcpd has ended');
    namesOnly(t, await getLease(site, '52:54:00:00:00:11'), site.lab.vip, 'to name the virtual address');
    for (const node of [mn1, mn2]) t.strictSame(await problemsOf(node), [], `check on ${node.name}`);
    await t.rejects(site.xcat(mn2, 'chtab', 'key=lost', 'site.value=1'), /the active node is mn1/);
    t.strictSame(site.lab.fencings(), []);
  });

  test('a stall_timeout that the site sets restarts nothing, and the set-up keeps it', async (t) => {
    const before = await invocations(site, mn1);
    await mn1.run(['crm_resource', '--resource=xcat-shareddata', '--set-parameter=stall_timeout', '-v', '130s']);
    await mn1.run(['xcatha-setup'], { timeoutMs: limitMs });
    await idle(mn1);
    t.equal(await stallTimeout('xcat-shareddata'), '130s');
    t.equal(await invocations(site, mn1), before);
  });

  test('after a power cut of the upgraded active node, the other node takes over', async (t) => {
    // This release has started xcat-network without xcatha-clients, which saves the accounts.
    if (release === '4ca9e03') for (const node of [mn2, mn1]) await moveTo(t, node);
    await mn1.run(['useradd', 'newcomer']);
    const search = ['grep', '-q', 'user:newcomer', `${site.directory}/.xcatha/luggage/host-files/index.json`];
    await waitUntil(async () => (await mn1.exec(search)).code === 0, limitMs, 'the new account is saved');
    await mn1.powerCut();
    await serves(t, mn2);
    t.match(await mn2.exec(['id', 'newcomer']), { code: 0 });
    await mn1.boot();
    await site.lab.cluster.waitQuorate({ timeoutMs: limitMs });
    await serves(t, mn2);
  });

  test('after the set-up and the package are removed, xCAT keeps running with its data', async (t) => {
    for (const node of [mn2, mn1]) await node.run(['xcatha-setup', 'remove', '--yes'], { timeoutMs: limitMs });
    t.notMatch(await mn2.run(['cibadmin', '--query', '--scope', 'resources']), /provider="xcat"|fence_xcatha/);
    t.strictSame(site.holders(), []);
    for (const node of [mn1, mn2]) {
      await node.run(['dpkg', '--purge', 'xcatha']);
      const dropIns = await node.run(['find', '/etc/systemd', '/run/systemd/system', '-name', '*xcatha*']);
      t.equal(dropIns, '', `no drop-in is left on ${node.name}`);
    }
    await hasAllWrites(t, mn2);
    t.equal((await mn2.exec(['systemctl', 'is-enabled', 'xcatd'])).code, 0);
  });

  /** With the command of the release that the target node has. */
  async function moveTo(t: Test, node: LabNode): Promise<void> {
    await idle(node);
    await node.run(['xcatha-failover', '--activate'], { timeoutMs: limitMs });
    await serves(t, node);
  }

  /** The node runs the management node alone, with all that was written so far, and takes one more write. */
  async function serves(t: Test, node: LabNode): Promise<void> {
    // Not site.waitActive: 3e3a6b7 has no xcat-network.
    await site.lab.cluster.waitActive('xcat-services', { node: node.name, timeoutMs: limitMs });
    await idle(node);
    if ((await site.lab.cluster.activeNode('xcat-network')) === node.name)
      t.equal(
        await site.client.resolve(site.fullName, 10_000),
        site.lab.vip,
        'DNS answers once xcat-network has started',
      );
    await site.waitServed(limitMs);
    t.strictSame(site.holders(), [node.name]);
    t.notMatch(await node.run(['crm_mon', '--one-shot', '--output-as=xml']), /<failure /, 'no action has failed');
    await hasAllWrites(t, node);
    const key = `upgrade${written.length}`;
    await site.xcat(node, 'chtab', `key=${key}`, 'site.value=1');
    written.push(key);
  }

  async function hasAllWrites(t: Test, node: LabNode): Promise<void> {
    const table = await site.xcat(node, 'tabdump', 'site');
    t.strictSame(table.match(/upgrade\d+/g)?.sort() ?? [], written.toSorted(), `${node.name} has all writes`);
  }

  async function stallTimeout(id: string): Promise<string> {
    return (await mn1.exec(['crm_resource', `--resource=${id}`, '--get-parameter=stall_timeout'])).stdout.trim();
  }

  function operationOfData(name: string): Promise<string> {
    return mn1.run(['cibadmin', '--query', '--xpath', `//primitive[@id="xcat-shareddata"]//op[@name="${name}"]`]);
  }

  async function editStartTimeout(timeout: string): Promise<void> {
    const input = (await operationOfData('start')).replace(/ timeout="[^"]+"/, ` timeout="${timeout}"`);
    await mn1.run(['cibadmin', '--modify', '--xml-pipe'], { input });
  }
}
