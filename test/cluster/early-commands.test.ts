import { type Test, teardown, test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { getLease } from './clients/dhcp-client';
import { type RepeatedCommand, RepeatedCommands } from './clients/repeated-commands';
import { defineImage, image, provision } from './sites/diskless-image';
import { problemsOf } from './support/check-results';
import { Site } from './support/site';

// Scripts repeat xCAT's commands while the management node moves and loses power. Each run must fail or have the right result. The
// stand-in has neither xdsh nor updatenode, so those need LAB_XCAT.

const timeoutMs = 180_000;
const [moves, powerCuts] = [10, 3];
/** The last byte of each compute node's address. cn1 is defined before the set-up, and has 11. */
const numbers = [12, 13, 14, 15, 16];

let site: Site;
let commands: RepeatedCommands;
/** The nodes for which makehosts has exited with 0. */
const added = new Set<string>();

teardown(() => site?.lab.down());

test('a pair has compute nodes that were defined after the set-up, and so are unknown to a passive node', async (t) => {
  site = await Site.fresh('early-commands', (line) => t.comment(line));
  for (const name of ['mn1', 'mn2']) await site.setUp(name);
  const active = await site.waitActive();
  for (const number of numbers) await site.defineComputeNode(active, `cn${number}`, number);
  if (process.env.LAB_XCAT) await defineOutsideAsNode(active);
  await defineImage(site, active);
  await provision(site, active, 'compute');
  t.ok(await dnsKnowsAll());
  commands = new RepeatedCommands(site, [...configuring, ...(process.env.LAB_XCAT ? loggingIn : [])]);
  await waitUntil(commands.progress(), timeoutMs, 'each command has succeeded');
});

test('through moves, each command fails or has the right result', async (t) => {
  for (let move = 1; move <= moves && t.passing(); move++) {
    const active = await site.move(site.other(await site.waitActive()).name);
    await assertResults(t, active, `move ${move}`);
  }
});

test('through power cuts, each command fails or has the right result', async (t) => {
  for (let cut = 1; cut <= powerCuts && t.passing(); cut++) {
    const former = await site.waitActive();
    await former.powerCut();
    const active = await site.waitActive(site.other(former).name);
    await assertResults(t, active, `power cut ${cut}`);
    await former.boot();
    await site.lab.cluster.waitQuorate({ timeoutMs });
    await active.run(['crm_resource', '--wait'], { timeoutMs });
  }
});

test('afterwards, DNS and DHCP know every node', async (t) => {
  await commands.end();
  for (const [name, { right, errors, wrong }] of commands.tallies) {
    t.strictSame(wrong, [], `${name}: ${right} right results, and ${errors} errors`);
  }
  t.ok(await dnsKnowsAll());
  for (const number of [11, ...numbers]) t.ok(await dhcpKnows(number), `DHCP knows 10.88.0.${number}`);
  t.same(await problemsOf(await site.waitActive()), []);
});

test('a node that cannot restore the names refuses makedns, and still serves the tables', async (t) => {
  const passive = site.other(await site.waitActive());
  // A directory in the place of a temporary file makes the start's write fail.
  await passive.run(['mkdir', '-p', '/var/lib/xcatha/.hosts-before.json.xcatha-new/not-empty']);
  await site.move(passive.name);
  await t.rejects(site.xcat(passive, 'makedns', '-n'), /makedns was not run, because this host lacks/);
  t.match(await site.xcat(passive, 'nodels'), 'cn12');
  t.ok(await dnsKnowsAll());
});

async function assertResults(t: Test, active: LabNode, when: string): Promise<void> {
  await waitUntil(commands.progress(), timeoutMs, 'each command has succeeded again');
  const wrong = [...commands.tallies].flatMap(([name, tally]) => tally.wrong.map((output) => `${name}: ${output}`));
  t.strictSame(wrong, [], `${when}: no result was wrong`);
  const missing = async (names: readonly string[]) => {
    const words = (await active.readFile('/etc/hosts')).split(/\s+/);
    return names.filter((name) => !words.includes(name));
  };
  // The file is empty for a moment during each makehosts.
  t.strictSame(await missing(await missing([...added])), [], `${when}: /etc/hosts has every result of makehosts`);
}

/** Each run of makehosts is for another node, until the addresses from 10.88.0.101 to 10.88.0.199 are used up. */
const nextNumber = () => 101 + Math.min(added.size, 98);

const configuring: readonly RepeatedCommand[] = [
  {
    name: 'makehosts',
    script: () => `chdef new${nextNumber()} groups=new ip=10.88.0.${nextNumber()} && makehosts new${nextNumber()}`,
    isRight: () => added.add(`new${nextNumber()}`).size > 0,
  },
  { name: 'makedns', script: () => 'makedns -n', isRight: dnsKnowsAll },
  { name: 'makedhcp', script: () => 'makedhcp cn12,cn13,cn14', isRight: () => dhcpKnows(12) },
  {
    name: 'nodeset',
    script: () => `nodeset cn15 osimage=${image.name} && cat /tftpboot/xcat/xnba/nodes/cn15`,
    isRight: async (stdout) => stdout.includes(image.directory) && (await dhcpKnows(15)),
  },
];

const loggingIn: readonly RepeatedCommand[] = [
  { name: 'xdsh', script: () => 'xdsh outside echo here', isRight: (stdout) => stdout.includes('outside: here') },
  {
    name: 'updatenode',
    script: () => 'updatenode outside -P greet',
    isRight: (stdout) => stdout.includes('outside: hello'),
  },
];

/** Makes the client outside a node that admits only the management node's key. */
async function defineOutsideAsNode(active: LabNode): Promise<void> {
  const prepare = `rm -f /etc/xCATMN; mkdir -p /run/sshd /var/log/xcat /root/.ssh; cat >/root/.ssh/authorized_keys
    ssh-keygen -A; /usr/sbin/sshd`;
  const input = await active.readFile('/install/postscripts/_ssh/authorized_keys');
  await site.lab.outside.run(['sh', '-ec', prepare], { input });
  await active.writeFile('/install/postscripts/greet', '#!/bin/sh\necho hello\n', 0o755);
  await site.xcat(active, 'mkdef', 'outside', 'groups=all', 'ip=10.88.0.250', 'os=debian12', 'arch=x86_64');
}

/** Waits out a takeover. */
function eventually(isSo: () => Promise<boolean>): Promise<boolean> {
  return waitUntil(isSo, timeoutMs / 2, 'the result is right').then(
    () => true,
    () => false,
  );
}

function dnsKnowsAll(): Promise<boolean> {
  const resolves = async (number: number) =>
    (await site.client.resolve(`cn${number}.${site.lab.domain}`)) === `10.88.0.${number}`;
  return eventually(async () => (await Promise.all(numbers.map(resolves))).every(Boolean));
}

function dhcpKnows(number: number): Promise<boolean> {
  return eventually(async () => {
    const lease = await getLease(site, `52:54:00:00:00:${number}`).catch(() => undefined);
    return lease?.address === `10.88.0.${number}`;
  });
}
