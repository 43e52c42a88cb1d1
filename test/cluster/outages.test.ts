import { type Test, test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { generousMs } from './clients/client';
import { check } from './support/check-results';
import { engineNames } from './support/databases';
import { namesOf } from './support/profile-names';
import { Site } from './support/site';

// Routine work that must not cause an outage: stopping Pacemaker or rebooting at a bad moment, a typo in a parameter, a removed package.

const limitMs = 240_000;
const engine = engineNames.find((name) => name === process.env.DATABASE) ?? 'postgresql';
/** The unit of the database server; SQLite has none. */
const database = engine === 'sqlite' ? [] : [namesOf.debian12[engine].unit];

let site: Site;

test('a pair is set up', async (t) => {
  site = await Site.fresh('outages', (line) => t.comment(line), { engine });
  for (const node of ['mn1', 'mn2']) await site.setUp(node);
  await site.waitActive(undefined, limitMs);
  for (const node of site.lab.nodes) {
    await node.writeFile('/usr/local/sbin/systemctl', delayingSystemctl, 0o755);
    // The drop-ins as release 0.1.0 wrote them.
    await shell(
      node,
      `sed -i '/^Wants=/d; s/^Before=.*/Before=pacemaker.service/' ${dropIns}; systemctl daemon-reload`,
    );
  }
});

test('Pacemaker is stopped while the database starts, on a node with the drop-ins of an earlier release', async (t) => {
  const active = await settled();
  const next = site.other(active);
  await holdBack(next, `start ${database[0] ?? 'xcatd'}`, () =>
    next.run(['crm_resource', '--move', '-r', 'g-xcat', '-N', next.name]),
  );
  await stopPacemaker(t, next);
  await active.run(['crm_resource', '--clear', '-r', 'g-xcat']);
  await next.run(['systemctl', 'start', 'pacemaker']);
  await settled();
});

test('Pacemaker is stopped while a start runs makedns -n', async (t) => {
  const active = await settled();
  await setParameter(active, 'xcat-network', 'regenerate', 'always');
  // With regenerate=always it is makedns that starts named.
  await holdBack(active, 'start named', () =>
    active.run(['crm_resource', '--fail', '-r', 'xcat-network', '-N', active.name]),
  );
  await stopPacemaker(t, active);
  await setParameter(site.other(active), 'xcat-network', 'regenerate', 'auto');
  await active.run(['systemctl', 'start', 'pacemaker']);
  await settled();
});

test("Pacemaker is stopped during an administrator's makedhcp -n", async (t) => {
  const active = await settled();
  let command: Promise<string> | undefined;
  await holdBack(active, 'restart isc-dhcp-server', async () => {
    command = site.xcat(active, 'makedhcp', '-n').catch(String);
  });
  await stopPacemaker(t, active);
  await command;
  await active.run(['systemctl', 'start', 'pacemaker']);
  await settled();
});

test("a reboot during an administrator's makedns -n: Pacemaker stops the services, in order", async (t) => {
  const active = await settled();
  await holdBack(active, 'stop named', async () => {
    void site.xcat(active, 'makedns', '-n').catch(String);
  });
  await active.reboot(limitMs);
  const journal = await active.run(['journalctl', '--boot=-1', '--output=cat', '--no-pager', '_PID=1']);
  const order = ['pacemaker', 'xcatd', ...database, 'apache2'];
  const stopping = [...journal.matchAll(/^Stopping (\S+)\.service/gm)].map(([, unit = '']) => unit);
  t.strictSame(stopping.filter((unit) => order.includes(unit)).slice(-order.length), order);
  await settled();
  t.equal(await site.client.resolve(site.fullName, generousMs), site.lab.vip);
});

test('a reboot aborts the start of xcatd, and the node is not banned afterwards', async (t) => {
  const active = await settled();
  await holdBack(active, 'start xcatd', () => active.run(['systemctl', 'kill', '-s', 'KILL', 'xcatd']));
  await active.reboot(limitMs);
  t.equal(
    (await active.exec(['grep', '-qF', '[node-stopping]', '/var/log/pacemaker/pacemaker.log'])).code,
    0,
    'the log says why',
  );
  t.equal((await settled()).name, site.other(active).name);
  t.notMatch(await active.run(['cibadmin', '-Q', '-o', 'status']), 'value="INFINITY"');
});

test('a killed xcatd is restarted in place although every agent has an invalid reloadable parameter', async (t) => {
  const active = await settled();
  const typos = [
    ['xcat-vip', 'announce_count', 'fiv'],
    ['xcat-shareddata', 'owner_timeout', '45sek'],
    ['xcat-network', 'except', 'xcat,consoles'],
    ['xcat-db', 'statement_timeout', '7z'],
    ['xcat-services', 'regenerate', 'alwys'],
  ] as const;
  const areAllReported = async () => {
    const { degraded } = await status(active);
    return typos.every(([id, name]) => degraded.some((line) => line.startsWith(id) && line.includes(name)));
  };
  for (const [resource, name, value] of typos) await setParameter(active, resource, name, value);
  await waitUntil(areAllReported, limitMs, 'all resources are degraded');
  const before = await invocation(active, 'xcatd');
  await active.run(['systemctl', 'kill', '-s', 'KILL', 'xcatd']);
  await waitUntil(async () => ![before, ''].includes(await invocation(active, 'xcatd')), limitMs, 'xcatd is restarted');
  t.equal((await settled()).name, active.name);
  await waitUntil(areAllReported, limitMs, 'all resources are still degraded');
  t.match((await status(active)).failures.join('\n'), /\[service-down\] xcatd/, 'status has the real reason');

  await active.run(['crm_resource', '--refresh']);
  t.equal((await settled()).name, active.name, 'probes stop nothing');
  const next = await site.move(site.other(active).name);
  await site.waitServed();
  await t.resolves(waitUntil(areAllReported, limitMs, 'all resources are degraded on the next node'));
  for (const [resource, name] of typos) {
    if (name === 'except') await setParameter(next, resource, name, 'xcatd,consoles');
    else await next.run(['crm_resource', '-r', resource, '--delete-parameter', name]);
  }
  await waitUntil(async () => (await status(next)).degraded.length === 0, limitMs, 'nothing is degraded');
});

test('packages are removed on the passive node: a planned move is refused, a forced one is degraded', async (t) => {
  const active = await settled();
  const next = site.other(active);
  await next.run(['dpkg', '--remove', '--force-depends', 'bind9', 'isc-dhcp-server'], { timeoutMs: limitMs });
  const refusal = { code: 2, stderr: /bind9.*isc-dhcp-server.*--force.*\[target-incomplete\]\n$/ };
  t.match(await failover(active, '--deactivate'), refusal);
  t.match(await failover(next, '--activate'), refusal);
  t.equal((await settled()).name, active.name, 'nothing has moved');
  const finding = (await check(next)).find(({ id }) => id === 'services-installed');
  t.match(finding, { state: 'problem', evidence: /bind9/ });

  const forced = await failover(active, '--deactivate', '--force');
  t.equal(forced.code, 0, forced.stderr);
  t.match(forced.stdout, /last move: .*\n.* xcatd \d/);
  t.notMatch(forced.stdout, /DNS \d/);
  t.match(forced.stdout, /degraded: .*bind9/);
  t.equal(await site.client.xcatAnswers(generousMs), true);
  t.equal((await next.exec(['systemctl', 'is-active', 'apache2'])).code, 0, 'the other services run');
  for (const node of [active, next]) {
    t.match(await status(node), { code: 1, degraded: [/\[service-missing\] .*bind9.*isc-dhcp-server/] }, node.name);
  }

  await setParameter(next, 'xcat-network', 'except', 'xcatd,consoles,named,dhcpd');
  const isHealthy = async () => (await status(next)).code === 0;
  await t.resolves(waitUntil(isHealthy, limitMs, 'services that the site has given up are not missed'));
});

test('no node was fenced', async (t) => t.strictSame(site.lab.fencings(), []));

test('the lab is taken down', () => site.lab.down());

const dropIns = '/run/systemd/system/*/50-xcatha.conf';

/** Delays the call that /run/hold names until Pacemaker has been told to stop. */
const delayingSystemctl = `#!/bin/sh
if [ -e /run/hold ] && echo "$*" | grep -qFf /run/hold; then
  mv /run/hold /run/held
  until /usr/bin/systemctl list-jobs pacemaker.service | grep -q stop; do sleep 0.1; done
fi
exec /usr/bin/systemctl "$@"
`;

/** Runs `cause`, and waits until it has led to the call `systemctl WORDS`, which goes on when Pacemaker is told to stop. */
async function holdBack(node: LabNode, words: string, cause: () => Promise<unknown>): Promise<void> {
  await node.run(['rm', '-f', '/run/held']);
  await node.writeFile('/run/hold', `${words}\n`);
  await cause();
  await waitUntil(async () => (await node.exec(['test', '-e', '/run/held'])).code === 0, limitMs, `systemctl ${words}`);
}

async function stopPacemaker(t: Test, node: LabNode): Promise<void> {
  const { code } = await node.exec(['systemctl', 'stop', 'pacemaker'], { timeoutMs: limitMs });
  if (code !== 0) t.bailout(`Pacemaker does not stop: ${await node.run(['systemctl', 'list-jobs'])}`);
  const units = ['xcatd', ...database, 'named', 'isc-dhcp-server'];
  t.notMatch((await node.exec(['systemctl', 'is-active', ...units])).stdout, /^activ/m, 'no service is left');
  t.notMatch(await node.run(['systemctl', 'list-jobs']), '.service', 'and none is about to start');
}

/** Waits until both nodes are online, the cluster is idle and the management node serves. Returns its node. */
async function settled(): Promise<LabNode> {
  await site.lab.cluster.waitQuorate({ timeoutMs: limitMs });
  await waitUntil(() => isIdle(site.lab.node('mn1')), limitMs, 'the cluster is idle');
  const active = await site.waitActive(undefined, limitMs);
  await site.waitServed(limitMs);
  return active;
}

async function isIdle(node: LabNode): Promise<boolean> {
  return (await node.exec(['crm_resource', '--wait', '--timeout=5'])).code === 0;
}

/** Waits for the reload too: Pacemaker forgets a failure that is reported while an action of that resource is under way. */
async function setParameter(node: LabNode, resource: string, name: string, value: string): Promise<void> {
  await node.run(['crm_resource', '-r', resource, '--set-parameter', name, '--parameter-value', value]);
  await waitUntil(() => isIdle(node), limitMs, `${resource} is reloaded`);
}

async function invocation(node: LabNode, unit: string): Promise<string> {
  return (await node.run(['systemctl', 'show', '-p', 'InvocationID', '--value', unit])).trim();
}

interface Status {
  readonly code: number | null;
  readonly degraded: readonly string[];
  readonly failures: readonly string[];
}

async function status(node: LabNode): Promise<Status> {
  const { code, stdout } = await node.exec(['xcatha-setup', 'status', '--json'], { timeoutMs: limitMs });
  const { degraded, failures } = JSON.parse(stdout);
  return { code, degraded, failures };
}

function failover(node: LabNode, ...args: string[]) {
  return node.exec(['xcatha-failover', ...args], { timeoutMs: limitMs });
}

function shell(node: LabNode, script: string): Promise<string> {
  return node.run(['sh', '-c', script]);
}
