import type { Test } from 'tap';
import type { LabNode } from '../../lab';
import { waitFor } from '../../lab/processes';
import { generousMs } from '../clients/client';
import type { Site } from './site';
import { directoriesSnapshot, keysSnapshot, namesSnapshot } from './snapshots';

/** A name that an administrator keeps in the management node's /etc/hosts, and in no table of xCAT. */
const keptName = { host: 'printer', address: '10.88.0.77' } as const;

/** Adds it to the first node's /etc/hosts, unless it is there. It gets into DNS only if that is generated afterwards. */
export async function addKeptName({ lab }: Site): Promise<void> {
  const line = `${keptName.address} ${keptName.host}.${lab.domain} ${keptName.host}`;
  await lab.node('mn1').run(['sh', '-c', 'grep -qxF "$1" /etc/hosts || echo "$1" >>/etc/hosts', 'sh', line]);
}

/** Assertions on the state of the active and the passive node. */
export class Roles {
  private readonly names = new Map<string, string>();
  private readonly directories = new Map<string, string>();

  constructor(private readonly site: Site) {}

  /** Records each node's names and keys before the set-up. */
  async rememberNames(): Promise<void> {
    await addKeptName(this.site);
    for (const node of this.site.lab.nodes) this.names.set(node.name, await this.ownOf(node));
  }

  private async ownOf(node: LabNode): Promise<string> {
    return `${await namesSnapshot(node)}\n${await keysSnapshot(node)}`;
  }

  /** Sets up the first node, and records the local directories before the cluster attaches the shared ones. */
  async setUpFirst(): Promise<void> {
    const { site } = this;
    const first = site.lab.node('mn1');
    await site.setStandby(first, 'on');
    await site.setUp('mn1');
    for (const node of site.lab.nodes) this.directories.set(node.name, await this.directoriesOf(node));
    await site.setStandby(first, 'off');
    await site.waitActive('mn1');
  }

  /** The address, the name, the data, xCAT, DNS, DHCP and the database are on this node. */
  async isManagementNode(t: Test, node: LabNode): Promise<void> {
    const { site } = this;
    const { engine, names } = site;
    t.same(site.holders(), [node.name], `the address is on ${node.name}`);
    t.equal((await node.run(['hostname'])).trim(), site.lab.vipHostname, "the host name is the management node's");
    for (const path of engine.paths) {
      const same = await node.exec(['test', path, '-ef', `${site.directory}${path}`]);
      t.equal(same.code, 0, `${path} leads to the shared directory`);
    }
    const answer = await site.xcat(node, 'lsxcatd', '-a');
    t.match(answer, new RegExp(`This is a Management Node[\\s\\S]*dbengine=${engine.word}`), 'xcatd answers');
    t.match(await site.xcat(node, 'tabdump', 'site'), new RegExp(`"master","${site.lab.vip}"`), 'and reads its tables');
    t.equal(
      await site.client.resolve(`cn1.${site.lab.domain}`, generousMs),
      '10.88.0.11',
      'a compute node resolves through the address',
    );
    const kept = await site.client.resolve(`${keptName.host}.${site.lab.domain}`, generousMs);
    t.equal(kept, keptName.address, 'a name that is only in /etc/hosts resolves');
    await site.letsRootIn(t, node);
    await this.dhcpKnows(t, node, 'cn1', '10.88.0.11');
    const dhcp = await node.readFile('/etc/dhcp/dhcpd.conf');
    const former = site.other(node).address.replaceAll('.', '\\.');
    t.notMatch(dhcp, new RegExp(`${former}(?![\\d.])`), 'dhcpd.conf does not name the other node');
    const trusted = (await node.readFile('/etc/conserver.cf')).split('\n').filter((line) => /^ *trusted /.test(line));
    t.match(trusted.join(), site.lab.vip, 'the console server trusts this management node by its address');
    t.match(trusted.join(), site.lab.vipHostname, 'and by its name');
    t.ok(
      trusted
        .join()
        .split(/[\s,;]+/)
        .includes(node.address),
      'and by the address from which rcons connects',
    );
    const units = ['xcatd', names.named, names.dhcpd, names.conserver, ...this.databaseUnits()];
    const states = (await node.exec(['systemctl', 'is-active', ...units])).stdout.trim().split('\n');
    t.same(
      units.filter((_unit, index) => states[index] !== 'active'),
      [],
      `${units.join(', ')} run`,
    );
  }

  /** Retries, because makedhcp -q silently prints nothing if dhcpd is too busy to answer. */
  private async dhcpKnows(t: Test, node: LabNode, host: string, address: string): Promise<void> {
    const query = () => this.site.xcat(node, 'makedhcp', '-q', host);
    await t.resolves(
      waitFor(query, (answer) => answer.includes(address), `DHCP knows ${host}`),
      'DHCP knows its host',
    );
  }

  /** Asserts that no service runs on this node, and that its local files are restored byte for byte. */
  async isPassive(t: Test, node: LabNode): Promise<void> {
    t.equal(
      await this.ownOf(node),
      this.names.get(node.name),
      `${node.name} has its own names and keys back, byte for byte`,
    );
    t.equal(await this.directoriesOf(node), this.directories.get(node.name), `${node.name} has its own data back`);
    const { engine, names } = this.site;
    const units = ['xcatd', names.named, names.dhcpd, names.conserver, ...this.databaseUnits()];
    t.notMatch((await node.exec(['systemctl', 'is-active', ...units])).stdout, /^active$/m, `no ${units} runs there`);
    t.notMatch((await node.exec(['systemctl', 'is-enabled', ...units])).stdout, /^enabled$/m, 'nor starts at boot');
    const { server } = engine;
    if (server) t.equal((await node.exec(['pgrep', '-x', server.program])).code, 1, 'no database server is left there');
  }

  private directoriesOf(node: LabNode): Promise<string> {
    return directoriesSnapshot(node, this.site.engine.paths);
  }

  private databaseUnits(): string[] {
    const { server } = this.site.engine;
    return server ? [server.unit] : [];
  }
}
