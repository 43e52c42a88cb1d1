import { type Test, test } from 'tap';
import type { LabNode } from '../lab';
import { defineImage, provision } from './sites/diskless-image';
import { check } from './support/check-results';
import { Site } from './support/site';

// The virtual address and name of a running pair on PostgreSQL are changed in place.

const limit = { timeoutMs: 600_000 };
const [oldIp, newIp] = ['10.88.0.100', '10.88.0.101'];
const change = ['xcatha-setup', '--change-address', '-v', newIp, '-n', 'head', '--yes'];
const places =
  '/etc/hosts /etc/resolv.conf /etc/xcat/cfgloc /etc/dhcp /etc/bind/named.conf* /tftpboot /etc/postgresql /etc/conserver.cf';

let site: Site;
let node: LabNode;
let known: string[];

const shell = (command: string, where = node) => site.xcat(where, 'sh', '-c', command);
const dig = async (server: string, ...words: string[]) =>
  (await site.lab.outside.exec(['dig', '+short', '+tries=2', `@${server}`, ...words])).stdout.trim();

/** The files, tables, resources and interfaces that have an address. */
function naming(ip: string, where = node): Promise<string> {
  const others =
    'tabdump site; tabdump networks; tabdump noderes; cibadmin -Q -o resources; ip -o address | cut -c4-40';
  return shell(
    `grep -rlwF ${ip} ${places} | grep -v '\\.bak\\|xcatbak' | sort; (${others}) | grep -wF ${ip} | sort`,
    where,
  );
}

/** The findings of check, except those that the pair had before any change. */
async function findings(where = node): Promise<string[]> {
  const found = (await check(where)).filter(({ id, state }) => !/^(ok|skipped)$/.test(state) && !known.includes(id));
  return found.map(({ id, evidence }) => `${id}: ${evidence}`);
}

async function killWhen(t: Test, condition: string): Promise<void> {
  const script = `${change.join(' ')} & while kill -0 $! && ! ${condition}; do sleep 0.02; done; kill -9 $!`;
  t.comment(await node.run(['sh', '-c', script], limit));
}

async function serves(t: Test, ip: string, name: string, where = node): Promise<void> {
  const fullName = `${name}.${site.lab.domain}`;
  t.same([await dig(ip, fullName), await dig(ip, '-x', ip)], [ip, `${fullName}.`]);
  for (const zone of [site.lab.domain, '0.88.10.in-addr.arpa']) {
    const [primary, contact] = (await dig(ip, zone, 'SOA')).split(' ');
    t.same([primary, contact, await dig(ip, zone, 'NS')], [`${fullName}.`, `root.${fullName}.`, `${fullName}.`], zone);
  }
  const trusted = (await shell('grep -w trusted /etc/conserver.cf', where)).split(/[\s,;]+/);
  const identities = [oldIp, newIp, 'xcatmn', 'head'].filter((one) => one !== name && trusted.includes(one));
  t.same(identities, [ip], 'conserver trusts no former address or name');
  t.match(await shell('lsxcatd -a; hostname', where), new RegExp(`dbhost=${ip}\n[^]*^${name}$`, 'm'));
}

test('a new address is refused without --change-address, if it is in use, or on the passive node', async (t) => {
  site = await Site.fresh('address-change', (line) => t.comment(line), {
    engine: 'postgresql',
    movedBy: 'setup',
    fencedBy: 'setup',
  });
  for (const { name } of site.lab.nodes) await site.setUp(name);
  node = await site.waitActive();
  await site.waitServed();
  await defineImage(site, node);
  await provision(site, node, 'cn1');
  const onBoth = await Promise.all(site.lab.nodes.map(check));
  known = onBoth.flat().flatMap(({ id, state }) => (/^(ok|skipped)$/.test(state) ? [] : id));
  for (const [where, words, stderr] of [
    [node, ['-v', newIp, '-n', 'head'], /to change it, .* --change-address/],
    [node, ['--change-address', '-v', '10.88.0.250'], /is in use/],
    [node, ['--change-address', '-v', '10.88.0.11'], /node cn1/],
    [node, ['--change-address', '-v', newIp], /no terminal.*--yes/s],
    [site.other(node), change.slice(1), new RegExp(`run this on ${node.name}`)],
  ] as const)
    t.match(await where.exec(['xcatha-setup', ...words], limit), { code: 2, stderr }, words.join(' '));
});

test('a run that is killed after the restart is rolled back', async (t) => {
  const before = await naming(oldIp);
  t.match(await node.run([...change, '--dry-run'], limit), `master=${newIp} (old value: ${oldIp})`);
  await killWhen(t, `grep -q 'localhost,${newIp}' /var/lib/postgresql/*/main/postgresql.auto.conf`);
  t.equal(await dig(newIp, `head.${site.lab.domain}`), newIp);
  t.comment(await node.run(['xcatha-setup', 'rollback', '--yes'], limit));
  t.same([await naming(oldIp), await naming(newIp)], [before, '']);
  await serves(t, oldIp, 'xcatmn');
  t.same(await findings(), []);
});

test('an interrupted run is resumed, and nothing keeps the old address', async (t) => {
  await killWhen(t, `grep -rqwF ${newIp} /tftpboot/xcat/xnba/nodes`);
  t.same([await dig(oldIp, site.fullName), await dig(newIp, site.fullName)], [oldIp, oldIp], 'both addresses serve');
  t.comment(await node.run(['xcatha-setup', '--yes'], limit));
  t.equal(await naming(oldIp), '');
  t.equal(await dig(newIp, site.fullName), '');
  await serves(t, newIp, 'head');
  t.match(await findings(), [/^nodes-agree: mn\d was last set up for xcatmn/]);
});

test('the passive node adopts the new address and takes over', async (t) => {
  const other = site.other(node);
  await other.run(['xcatha-setup'], limit);
  t.match(await node.run(change, limit), 'nothing to do');
  await site.move(other.name);
  await serves(t, newIp, 'head', other);
  t.equal(await naming(oldIp, other), '');
  node = other;
});

test('the address can be changed without the name', async (t) => {
  t.notMatch(
    await node.run(['xcatha-setup', '--change-address', '-v', oldIp, '--yes'], limit),
    /keep pointing|not updated/,
  );
  await site.other(node).run(['xcatha-setup'], limit);
  await serves(t, oldIp, 'head');
  t.equal(await naming(newIp), '');
  t.same(await findings(), []);
  await site.lab.down();
});
