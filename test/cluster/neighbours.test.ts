import { teardown, test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { beginReloadLoop } from './faults/reload-loop';
import { Site } from './support/site';

// A pair that shares its hosts with containers, and with configuration management that reloads systemd.

const timeoutMs = 300_000;

let site: Site;
let mn1: LabNode;
let mn2: LabNode;

teardown(() => site?.lab.down());

/** Starts a process with this title in a mount namespace of its own, after the shell commands `prepare`. Returns its PID. */
async function startAs(node: LabNode, unit: string, title: string, prepare: string): Promise<string> {
  const script = `${prepare}; exec -a '${title}' sleep 9999`;
  // A private namespace would keep its copies of the shared disk's mounts, which a container does not have, and be ended for that.
  await node.run(['systemd-run', `--unit=${unit}`, 'unshare', '--mount', '--propagation=slave', 'bash', '-ec', script]);
  const pid = (await node.run(['systemctl', 'show', '--property=MainPID', '--value', unit])).trim();
  await waitUntil(
    async () => (await node.run(['cat', `/proc/${pid}/cmdline`])).startsWith(title),
    timeoutMs,
    `${unit} runs`,
  );
  return pid;
}

async function isActive(node: LabNode, unit: string): Promise<boolean> {
  return (await node.exec(['systemctl', 'is-active', unit])).code === 0;
}

async function reloadCount(node: LabNode): Promise<number> {
  return (await node.run(['journalctl', '--boot', '--output=cat', '_PID=1'])).match(/^Reloading\.+$/gm)?.length ?? 0;
}

test("a passive node has the database's drop-in after its set-up, and after a boot", async (t) => {
  site = await Site.fresh('neighbours', (line) => t.comment(line), { engine: 'postgresql' });
  [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  await site.setUp('mn1');
  await site.setUp('mn2');
  await site.waitActive('mn1');
  const dropIns = () => mn2.run(['systemctl', 'show', '--property=DropInPaths', site.engine.server.unit]);
  t.match(await dropIns(), '50-xcatha.conf', 'after the set-up');

  await mn2.run(['systemctl', 'stop', 'pacemaker', 'corosync'], { timeoutMs });
  await mn2.powerCut();
  await mn2.boot();
  await site.lab.cluster.waitQuorate({ timeoutMs });
  t.match(await dropIns(), '50-xcatha.conf', 'after the boot');
});

test("a move ends the stray daemons on our data, spares the containers', and does not reload systemd", async (t) => {
  const data = '/var/lib/postgresql/15/main';
  const ownData = `mount -t tmpfs none /var/lib; mkdir -p ${data}; cd ${data}`;
  for (const node of [mn1, mn2]) {
    await startAs(node, 'foreign-db', 'postgres', ownData);
    await startAs(node, 'foreign-xcatd', 'xcatd: SSL listener', 'mount -t tmpfs none /etc/xcat');
  }
  const strays = {
    'stray-db': await startAs(mn1, 'stray-db', 'postgres', `cd ${data}`),
    'renamed-db': await startAs(mn1, 'renamed-db', 'postgres', `mount --bind ${data} /mnt; cd /mnt`),
    'stray-xcatd': await startAs(mn1, 'stray-xcatd', 'xcatd: install monitor', 'mount -t tmpfs none /tmp'),
  };
  const reloads = await reloadCount(mn2);
  t.ok(reloads > 0, "the journal shows the boot's reload");

  await site.move('mn2');
  t.equal(await reloadCount(mn2), reloads, 'the first takeover after a boot reloads nothing');
  for (const node of [mn1, mn2]) {
    for (const unit of ['foreign-db', 'foreign-xcatd'])
      t.ok(await isActive(node, unit), `${unit} runs on ${node.name}`);
  }
  const { stdout: kills } = await mn1.exec(['journalctl', '--output=cat', '--grep=sending SIG']);
  t.comment(kills);
  for (const [unit, pid] of Object.entries(strays)) {
    t.notOk(await isActive(mn1, unit), `${unit} has ended`);
    t.match(kills, new RegExp(`SIGKILL to .*\\(${pid}\\).*: .* unit`), `the log says why ${unit} was killed`);
  }
});

test('DHCP starts with its hooks while systemd keeps reloading', async (t) => {
  // This keeps the generated units away for most of each reload, as on a busy host.
  const generator = '/etc/systemd/system-generators/systemd-sysv-generator';
  const slowly = '#!/bin/sh\nsleep 1\nexec /lib/systemd/system-generators/systemd-sysv-generator "$@"\n';
  await mn1.run(['sh', '-ec', 'mkdir -p "$(dirname "$0")"; printf %s "$1" >"$0"; chmod +x "$0"', generator, slowly]);
  const endReloads = await beginReloadLoop([mn1, mn2]);
  await site.move('mn1').finally(endReloads);

  t.ok(await isActive(mn1, site.names.dhcpd), 'dhcpd runs on mn1');
  t.notOk(await isActive(mn2, site.names.dhcpd), 'and not on mn2');
  t.match(await mn1.run(['systemctl', 'cat', site.names.dhcpd]), /^ExecCondition=.*dhcp-condition/m);
  t.notMatch(await mn1.run(['crm_mon', '--one-shot']), 'Failed Resource Actions');
});
