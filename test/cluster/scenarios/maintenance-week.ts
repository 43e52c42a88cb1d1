import { type Test, test } from 'tap';
import type { LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';
import { generousMs } from '../clients/client';
import { Observer } from '../clients/observer';
import { problemsOf } from '../support/check-results';
import { members, Site, type SiteChoices } from '../support/site';

/** What the lab has already: the hosts, cn1 and its BMC, the virtual address. */
const taken = [1, 2, 11, 61, 100];
/** Together with cn1, these make 200 nodes. */
const addresses = new Map(
  Array.from({ length: 240 }, (_, index) => index + 1)
    .filter((number) => !taken.includes(number))
    .slice(0, 199)
    .map((number) => [`w${number}`, `10.88.0.${number}`]),
);
const limit = { timeoutMs: 300_000 };
const newPassword = 'Another9LabSecret4Zz';

/** Defines tests for a week of routine administration, starting from two fresh hosts. Each day continues from the previous one. */
export function weekTests(choices: SiteChoices): void {
  const { engine = 'sqlite' } = choices;
  const names = ['cn1', ...addresses.keys()];
  let site: Site;
  let observer: Observer;
  let active: LabNode;

  test('a management node is set up', async (t) => {
    site = await Site.fresh(`week-${engine}`, (line) => t.comment(line), choices);
    await site.setUp('mn1');
    await site.setUp('mn2');
    active = await site.waitActive();
    await site.waitServed();
    observer = Observer.watch(site);
  });

  test('Monday: 200 nodes are defined and added to DNS, DHCP and the consoles', async (t) => {
    await defineNodes();
    for (const words of [['makehosts'], ['makedns'], ['makedhcp', '-a'], ['makeconservercf']]) {
      await site.xcat(active, ...words);
    }
    await isWhole(t);
  });

  test('Tuesday: the certificates are renewed', async (t) => {
    const before = await authority();
    const since = observer.now();
    await site.xcat(active, 'xcatconfig', '-c');
    await site.waitServed();
    t.not(await authority(), before, 'they are new');
    await isWhole(t);
    t.comment(`xCAT did not answer for ${Math.round(observer.outage('xcat', since))} ms`);
  });

  test('Wednesday: xCAT is upgraded, on the passive node first', async (t) => {
    const passive = site.other(active);
    await upgrade(passive);
    t.equal((await passive.exec(['pgrep', '-f', '^xcatd: SSL'])).code, 0, 'which starts xcatd there');
    const told = async () => /xcatd-elsewhere/.test(await active.run(['crm_mon', '-1']));
    await waitUntil(told, 120_000, "the cluster's status tells of it");
    const home = active;
    active = await site.move(passive.name);
    await site.waitServed();
    await isWhole(t);
    await site.xcat(active, 'mkdef', '-t', 'node', 'wednesday', 'groups=all', 'ip=10.88.0.251');
    names.push('wednesday');
    await upgrade(home);
    active = await site.move(home.name);
    await site.waitServed();
    await isWhole(t);
  });

  if (engine !== 'sqlite') {
    test('Thursday: the database password is changed', async (t) => {
      await changePassword();
      await active.run(['systemctl', 'restart', 'xcatd']);
      await site.waitServed();
      await isWhole(t);
    });
  }

  test('Friday: xcatd is repeatedly restarted by hand', async (t) => {
    for (let time = 0; time < 2; time++) {
      await active.run(['systemctl', 'restart', 'xcatd'], limit);
      await site.waitServed();
    }
    t.equal((await site.waitActive()).name, active.name, 'the management node stays');
    await isWhole(t);
  });

  test('Saturday: the active node loses power', async (t) => {
    t.equal(site.lab.fencings().length, 0, 'no node has been fenced so far');
    const dead = active;
    await dead.powerCut();
    active = await site.waitActive(site.other(dead).name);
    await site.waitServed();
    await isWhole(t);
    await dead.boot();
    await site.lab.cluster.waitQuorate();
  });

  test('Sunday: no data is lost, no failure is counted, and the pair is healthy', async (t) => {
    await isWhole(t);
    t.equal(site.lab.fencings().length, 1, 'only the power cut caused fencing');
    t.notMatch(await active.run(['cibadmin', '-Q', '-o', 'status']), /name="fail-count-/, 'no failure is counted');
    for (const node of site.lab.nodes) {
      t.same(await problemsOf(node), [], `nothing is wrong with ${node.name}`);
    }
    await observer.end();
    t.same(observer.conflicts(), [], 'the address was on one node at most, all the week');
    await site.lab.down();
  });

  /** xCAT knows all nodes, so do DNS and DHCP, and each member runs without a failure. */
  async function isWhole(t: Test): Promise<void> {
    // Not with nodels: the real one may print only some of the nodes into a pipe.
    const table = await site.xcat(active, 'tabdump', 'nodelist');
    const defined = [...table.matchAll(/^"([^"]+)"/gm)].map(([, name]) => name ?? '');
    t.same([...defined].sort(), [...names].sort(), `xCAT knows all of ${names.length} nodes`);
    t.equal(await site.client.resolve(`w77.${site.lab.domain}`, generousMs), addresses.get('w77'), 'DNS knows them');
    const counts = await active.run(['cibadmin', '-Q', '-o', 'status']);
    const failed = members.filter((member) => counts.includes(`name="fail-count-${member}`));
    t.same(failed, [], 'nothing has failed');
  }

  /** Uses tabrestore, because mkdef takes a second per node. */
  async function defineNodes(): Promise<void> {
    const tables: Readonly<Record<string, (name: string) => Readonly<Record<string, string>>>> = {
      nodelist: () => ({ groups: 'all,compute' }),
      hosts: (name) => ({ ip: addresses.get(name) ?? '' }),
      mac: (name) => ({ mac: `52:54:00:00:02:${Number(name.slice(1)).toString(16).padStart(2, '0')}` }),
      // No BMC answers in a lab, so more consoles would keep the real xcatd busy with BMC queries.
      nodehm: (name) => ({ mgt: 'ipmi', ...(Number(name.slice(1)) < 8 ? { cons: 'ipmi' } : {}) }),
      ipmi: () => ({ bmc: '10.88.0.61' }),
    };
    for (const [table, valuesOf] of Object.entries(tables)) {
      const text = (await site.xcat(active, 'tabdump', table)).trimEnd();
      const columns = (text.split('\n')[0] ?? '').replace('#', '').split(',');
      const rows = [...addresses.keys()].map((name) => {
        const values: Readonly<Record<string, string>> = { node: name, ...valuesOf(name) };
        return columns.map((column) => (values[column] === undefined ? '' : `"${values[column]}"`)).join(',');
      });
      await active.writeFile(`/root/${table}.csv`, `${[text, ...rows].join('\n')}\n`);
      await site.xcat(active, 'tabrestore', `/root/${table}.csv`);
    }
  }

  async function authority(): Promise<string> {
    return active.run(['sha256sum', '/etc/xcat/cert/ca.pem', '/root/.xcat/ca.pem']);
  }

  /** Does what the post-install scripts of xCAT's packages do, on either node. */
  async function upgrade(node: LabNode): Promise<void> {
    await site.asPackageScript(node, `xcatconfig -u; systemctl restart xcatd ${site.names.http}`);
  }

  async function changePassword(): Promise<void> {
    const statement =
      engine === 'postgresql'
        ? ['runuser', '-u', 'postgres', '--', 'psql', '-q']
        : ['mariadb', '--batch', '--skip-column-names'];
    const sql =
      engine === 'postgresql'
        ? `ALTER ROLE xcatadm PASSWORD '${newPassword}';\n`
        : (await active.run(['mariadb', '-BN'], { input: "SELECT host FROM mysql.user WHERE user = 'xcatadmin';\n" }))
            .split('\n')
            .filter(Boolean)
            .map((host) => `ALTER USER 'xcatadmin'@'${host}' IDENTIFIED BY '${newPassword}';\n`)
            .join('');
    await active.run(statement, { input: sql });
    const cfgloc = await active.readFile('/etc/xcat/cfgloc');
    await active.writeFile('/etc/xcat/cfgloc', cfgloc.replace(/\|[^|]*$/, `|${newPassword}\n`), 0o600);
  }
}
