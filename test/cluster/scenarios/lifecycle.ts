import { type Test, test } from 'tap';
import type { LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';
import { addDynamicRange, learnLate } from '../clients/last-minute-changes';
import { Observer } from '../clients/observer';
import { letServiceNodeIn, serviceNodeReads } from '../clients/service-node';
import { Writer } from '../clients/table-writer';
import { problemsOf } from '../support/check-results';
import { mainPid } from '../support/main-pid';
import { addKeptName, Roles } from '../support/node-roles';
import { secretSightings } from '../support/secret-search';
import { members, type Scenarios, Site, type SiteChoices } from '../support/site';
import { settledSnapshot, wholeSnapshot } from '../support/snapshots';
import { testDegradation, testReload, testUpgrade } from './reload';

/** The tests that a lifecycle can omit. */
type OptionalTest = 'set-up again' | 'certificates' | 'kill' | 'poweroff';

/** The site's configuration, and the tests to omit or add. */
export interface LifecycleOptions extends SiteChoices {
  readonly without?: readonly OptionalTest[];
  /** Additional tests before the set-up and at the end. */
  readonly before?: Scenarios;
  readonly afterwards?: Scenarios;
}

/** Defines the lifecycle tests of a pair, starting from two fresh hosts. Each test continues from the previous one's state. */
export function lifecycleTests({ without = [], before = {}, afterwards = {}, ...choices }: LifecycleOptions): void {
  let site: Site;
  let observer: Observer;
  let roles: Roles;
  let active: LabNode;
  const { profile = 'debian12', engine = 'sqlite' } = choices;
  const optionalTest = (name: OptionalTest, title: string, scenario: (t: Test) => Promise<void>) => {
    if (!without.includes(name)) test(title, scenario);
  };
  const addScenarios = (scenarios: Scenarios) => {
    for (const [title, scenario] of Object.entries(scenarios)) test(title, (t) => scenario(t, site));
  };

  test('two hosts boot with xCAT and without a set-up', async (t) => {
    const name = profile === 'debian12' ? `life-${engine}` : `life-${profile}`;
    site = await Site.fresh(name, (line) => t.comment(line), choices);
    await addKeptName(site);
  });

  addScenarios(before);

  test('after the set-up of both nodes, the management node runs', async (t) => {
    roles = new Roles(site);
    await roles.rememberNames();
    await roles.setUpFirst();
    t.match(await site.setUp('mn2'), /(crm|pcs) resource move g-xcat/, 'the last set-up says what to do next');
    active = await site.waitActive();
    await site.waitServed();
    observer = Observer.watch(site);
    await roles.isManagementNode(t, active);
    await roles.isPassive(t, site.other(active));
    for (const node of site.lab.nodes) t.same(await problemsOf(node), [], `nothing is wrong with ${node.name}`);
  });

  optionalTest('set-up again', 'set-up run again changes nothing, on either node', async (t) => {
    for (const node of site.lab.nodes) {
      const before = await settledSnapshot(node);
      const again = JSON.parse(await node.run([...site.setupCommand, '--json']));
      t.match(again, { node: node.name, changed: false, error: null });
      t.strictSame(again.waitingFor, []);
      t.equal(await wholeSnapshot(node), before, node.name);
      const other = engine === 'sqlite' ? 'mariadb' : 'sqlite';
      const mistaken = await node.exec([
        ...site.setupCommand.filter((word) => word !== '-t' && word !== engine),
        '-t',
        other,
      ]);
      t.equal(mistaken.code, 2, 'a different database engine is refused');
      t.match(mistaken.stderr, new RegExp(`holds a ${engine} data set, not ${other}: give --database ${engine}`));
      t.equal(await wholeSnapshot(node), before, `${node.name} is unchanged after the refusal`);
    }
  });

  optionalTest('certificates', 'certificates from xcatconfig -c survive a move', async (t) => {
    const before = await certificatesOf(active);
    await site.xcat(active, 'xcatconfig', '-c');
    // xcatconfig replaces a symbolic link with a directory, which the next restart moves into the shared data.
    const isShared = async () => {
      const there = await active.exec(['test', '/root/.xcat', '-ef', `${site.directory}/root/.xcat`]);
      return there.code === 0 && (await site.client.xcatAnswers());
    };
    await waitUntil(isShared, 120_000, "root's new certificate is in the shared data");
    t.equal((await site.waitActive()).name, active.name, 'the management node has not moved');
    const made = await certificatesOf(active);
    t.not(made, before);
    active = await site.move(site.other(active).name);
    await site.waitServed();
    t.equal(await certificatesOf(active), made);
    await roles.isManagementNode(t, active);
  });

  test('a move to the other node and back keeps all writes', async (t) => {
    const home = active;
    if (engine !== 'sqlite') await letServiceNodeIn(t, site, active);
    active = await site.move(site.other(active).name);
    await site.waitServed();
    await roles.isManagementNode(t, active);
    await roles.isPassive(t, home);
    if (engine !== 'sqlite')
      t.ok(await serviceNodeReads(site, active), 'a service node still reads the database after the move');
    await site.xcat(active, 'chtab', 'key=story', 'site.value=written-on-the-other-node');
    active = await site.move(home.name);
    await site.waitServed();
    await roles.isManagementNode(t, active);
    await roles.isPassive(t, site.other(active));
    const table = await site.xcat(active, 'tabdump', 'site');
    t.match(table, /written-on-the-other-node/, 'what was written there is read here');
    const configuration = await active.run(['cibadmin', '-Q', '-o', 'constraints']);
    t.notMatch(configuration, /cli-(ban|prefer)/, 'no constraint is left behind');
  });

  if (profile === 'debian12' && engine === 'sqlite') {
    test('a parameter that needs no restart is changed without one', (t) => testReload(t, site, active));
    test('the set-up adds xcat-network to a running group without a restart', async (t) => {
      active = await testUpgrade(t, site);
    });
    test('status reports a degraded service only until it recovers', (t) => testDegradation(t, site, active));
  }

  optionalTest('kill', 'a killed daemon is restarted on the same node', async (t) => {
    const { server } = site.engine;
    if (server) {
      await comesBack(t, server.unit);
      const journal = await active.run(['journalctl', '--boot', '--output=cat', '_PID=1', 'UNIT=xcatd.service']);
      t.notMatch(journal, /timed out/, 'the stop of xcatd did not wait for its timeout');
      const failures = await active.run(['crm_mon', '-1', '--output-as=xml']);
      t.notMatch(failures, /<failure [^>]*"xcat-services_/, 'it is one failure, of the database alone');
    }
    await comesBack(t, 'xcatd');
  });

  test('after a power cut while a client writes, the other node has every acknowledged write', async (t) => {
    const writer = await Writer.start(site);
    await waitUntil(() => writer.acknowledged.length >= 5, 60_000, 'the client has written');
    const dead = active;
    await addDynamicRange(site, dead);
    const late = await learnLate(site, dead);
    const isSaved = async () =>
      (await dead.exec(['grep', '-q', 'cn7', `${site.directory}/.xcatha/luggage/hosts.json`])).code === 0;
    await waitUntil(isSaved, 120_000, 'the new line of /etc/hosts is saved for the next active node');
    await dead.powerCut();
    active = await site.waitActive(site.other(dead).name);
    await site.waitServed();
    await writer.end();
    await roles.isManagementNode(t, active);
    await late.isKnown(t, active);
    t.same(await writer.lost(active), [], `all of ${writer.acknowledged.length} acknowledged writes are there`);
    await active.run(['crm_verify', '-L']);
    const { from, why, events } = await site.lastMove(active);
    t.match({ from, why }, { from: dead.name, why: /: contact with it was lost/ });
    t.same(events.slice(0, 3), ['lost', 'fenced', 'address']);
  });

  test('the old node boots again and does not disturb the management node', async (t) => {
    const back = site.other(active);
    const daemons = () => Promise.all(['xcatd', site.names.named].map((unit) => mainPid(active, unit)));
    const pids = await daemons();
    const since = observer.now();
    await back.boot();
    await site.lab.cluster.waitQuorate();
    // The node cleans up at boot, before the cluster starts.
    await roles.isPassive(t, back);
    for (const member of members) {
      await waitUntil(async () => (await probeResult(back, member)) !== undefined, 120_000, `${member} was probed`);
      t.equal(await probeResult(back, member), 7, `the probe of ${member} said that it does not run there`);
    }
    const knowsCause = async () => (await site.lastMove(back)).why.endsWith('contact with it was lost');
    await t.resolves(waitUntil(knowsCause, 120_000, 'the node that was down shows the cause of the failover'));
    t.same(await daemons(), pids, 'xcatd and DNS were not restarted');
    const holders = observer.observations
      .filter(({ at }) => at >= since)
      .map((observation) => observation.holders.join());
    t.same([...new Set(holders)], [active.name], 'the virtual address stayed where it was');
    await site.waitServed();
  });

  optionalTest('poweroff', 'an orderly poweroff of the active node is a clean failover, without fencing', async (t) => {
    const leaving = active;
    const before = site.lab.fencings().length;
    await leaving.poweroff();
    active = await site.waitActive(site.other(leaving).name);
    await site.waitServed();
    await roles.isManagementNode(t, active);
    t.equal(site.lab.fencings().length, before, 'no node was fenced');
    t.match(await site.lastMove(active), {
      from: leaving.name,
      why: /was shut down cleanly/,
      events: /^asked,stopped,/,
    });
    await leaving.boot();
    await site.lab.cluster.waitQuorate();
    await roles.isPassive(t, leaving);
  });

  if (engine !== 'sqlite') {
    test('the database password is not exposed on either node', async (t) => {
      for (const node of site.lab.nodes) t.same(await secretSightings(node, site.secret), [], node.name);
    });
  }

  test('the address and the data were never on both nodes', async (t) => {
    await observer.end();
    t.ok(observer.observations.length > 30, `the observer took ${observer.observations.length} samples`);
    t.same(observer.conflicts(), []);
  });

  addScenarios(afterwards);

  test('the lab is taken down', async () => {
    await site.lab.down();
  });

  /** The main process of a unit is killed; the cluster brings it back, and the management node does not move. */
  async function comesBack(t: Test, unit: string): Promise<void> {
    const before = await mainPid(active, unit);
    await active.run(['kill', '-9', before]);
    const anew = async () => !['0', '', before].includes(await mainPid(active, unit));
    await waitUntil(anew, 120_000, `${unit} has a new main process`);
    await site.waitServed();
    t.equal((await site.waitActive()).name, active.name, 'the management node has not moved');
    await roles.isManagementNode(t, active);
  }
}

/** The checksums of xCAT's CA certificate and root's client certificate. Throws if the CA has not signed the latter. */
function certificatesOf(node: LabNode): Promise<string> {
  const [authority, client] = ['/etc/xcat/ca/ca-cert.pem', '/root/.xcat/client-cred.pem'];
  return node.run(['sh', '-ec', 'openssl verify -CAfile "$1" "$2"; sha256sum "$1" "$2"', 'sh', authority, client]);
}

/** The return code of the probe that the cluster made of a resource when a node joined. */
async function probeResult(node: LabNode, resource: string): Promise<number | undefined> {
  const xml = await node.run(['cibadmin', '-Q', '-o', 'status']);
  const state = xml.split('<node_state ').find((part) => part.includes(`uname="${node.name}"`)) ?? '';
  const operation = new RegExp(`operation_key="${resource}_monitor_0"[^>]*rc-code="(\\d+)"`).exec(state);
  // 193: it is still under way.
  return operation?.[1] === undefined || operation[1] === '193' ? undefined : Number(operation[1]);
}
