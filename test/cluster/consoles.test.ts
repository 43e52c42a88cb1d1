import { type Test, test } from 'tap';
import { goconserver } from '../conformance/services/standins';
import type { LabNode } from '../lab';
import { addPackages } from '../lab/extra-packages';
import { waitUntil } from '../lab/processes';
import { check } from './support/check-results';
import { drill, patienceMs } from './support/drill';
import { Site } from './support/site';
import { statusOn } from './support/status-text';

// goconserver on a pair, from the first makegocons to the removal. The real server runs if LAB_XCAT has it.

const limit = { timeoutMs: patienceMs };
const rotationFile = '/etc/logrotate.d/goconserver';

let site: Site;
let mn1: LabNode;
let mn2: LabNode;

const shell = (node: LabNode, command: string) => site.xcat(node, 'sh', '-ec', command);
const shown = async (node: LabNode, property: string) =>
  (await node.run(['systemctl', 'show', '--value', '-p', property, 'goconserver'])).trim();

/** The hosts that have connected to the node's console, in order. As with a BMC, the last one has the session. */
async function sessions(): Promise<string[]> {
  return (await mn1.exec(['cat', '/shared/sessions'])).stdout.split('\n').filter(Boolean);
}

/** What rcons prints in a terminal, up to its greeting or a message of ssh. */
function rcons(node: LabNode): Promise<string> {
  const wait = "until grep -qE 'for help|yes/no|assword|ssh:|Error' rcons.out; do sleep 0.2; done";
  return shell(
    node,
    `cd /root; : >rcons.out; test -p rcons.in || mkfifo rcons.in
    script -qfc 'rcons cn1' rcons.out >/dev/null 2>&1 <>rcons.in &
    timeout 60 sh -c "${wait}" || true
    kill $! || true; cat rcons.out`,
  );
}

async function servesConsole(t: Test, node: LabNode): Promise<void> {
  await waitUntil(async () => (await sessions()).at(-1) === node.name, patienceMs, `${node.name} has the session`);
  t.match(await rcons(node), 'for help', `rcons connects on ${node.name}`);
}

async function rotatesLogs(t: Test, node: LabNode): Promise<void> {
  await shell(node, 'mkdir -p /var/log/consoles; rm -f /var/log/consoles/*.1; echo text >>/var/log/consoles/cn1.log');
  const words = ['logrotate', '--force', '--state', '/root/rotated', '/root/logrotate.conf'];
  t.match(await node.exec(['setsid', '--wait', ...words]), { code: 0 }, `logrotate finishes on ${node.name}`);
  t.match(await node.readFile('/var/log/consoles/cn1.log.1'), 'text');
}

test('a pair is set up, whose first host has run goconserver but has no configuration for it now', async (t) => {
  site = await Site.fresh('consoles', (line) => t.comment(line));
  [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  for (const node of site.lab.nodes) {
    if ((await node.exec(['test', '-x', '/usr/bin/goconserver'])).code !== 0) await goconserver.install(node);
    await addPackages(node, 'bookworm', ['logrotate']);
    await node.writeFile('/root/logrotate.conf', `rotate 1\ninclude ${rotationFile}\n`);
    const method = `#!/bin/sh\necho ${node.name} >>/shared/sessions\nexec cat\n`;
    await node.writeFile('/opt/xcat/share/xcat/cons/lab', method, 0o755);
  }
  await shell(
    mn1,
    `cp /etc/goconserver/server.conf /root; chdef cn1 cons=lab; makegocons
    cp /root/server.conf /etc/goconserver; rm ${rotationFile}; chdef cn1 cons= conserver=mn1`,
  );
  t.match(await site.setUp('mn1'), 'chtab node=cn1 nodehm.conserver= (old value: mn1)');
  await site.setUp('mn2');
  await site.waitActive('mn1');
  t.equal(await shown(mn1, 'ActiveState'), 'inactive');
});

test('the server that the first makegocons starts is listed, and rcons connects', async (t) => {
  await shell(mn1, 'rm /shared/sessions; chdef cn1 cons=lab; makegocons');
  await servesConsole(t, mn1);
  const isListed = async () => /^services .*running: [^;]*goconserver/m.test((await statusOn(mn1)).stdout);
  await t.resolves(waitUntil(isListed, 150_000, 'status lists it'));
});

test('a killed server is restarted, and connects the console again', async (t) => {
  for (const signal of ['KILL', 'TERM']) {
    const before = (await sessions()).length;
    await mn1.run(['systemctl', 'kill', '--kill-who=main', '-s', signal, 'goconserver']);
    await waitUntil(async () => (await sessions()).length > before, patienceMs, `it is back after SIG${signal}`);
  }
  await servesConsole(t, mn1);
});

test('check reports a virtual address in nodehm.conserver, with a command that repairs rcons', async (t) => {
  await shell(mn1, `chtab node=cn1 nodehm.conserver=${site.lab.vip}`);
  t.notMatch(await rcons(mn1), 'for help');
  const finding = (await check(mn1)).find(({ id }) => id === 'tables-address');
  t.match(finding, { state: 'warning', evidence: /rcons asks for root's password/ });
  await shell(mn1, /chtab .*/.exec(finding?.advice ?? '')?.[0] ?? 'false');
  await servesConsole(t, mn1);
});

test("the set-up keeps a node from inheriting its group's console server", async (t) => {
  await shell(mn1, `chtab node=compute nodehm.conserver=sn1; chtab node=cn1 nodehm.conserver=${site.lab.vip}`);
  await site.setUp('mn1');
  t.match(await shell(mn1, 'tabdump nodehm'), /^"cn1",.*"\/\.\*\/\/"/m);
  t.match(await shell(mn1, 'makegocons; nodels cn1 nodehm.conserver'), /^cn1: *$/m);
  await servesConsole(t, mn1);
});

test('a drill tests a service that was down when it began, and lists the untested services', async (t) => {
  await mn1.run(['systemctl', 'stop', 'goconserver']);
  const isDegraded = async () => /rc-code="190"/.test(await mn1.run(['cibadmin', '-Q']));
  await t.resolves(waitUntil(isDegraded, 150_000, 'a monitor has noticed it'));
  const { code, stdout, stderr } = await drill(mn1, '--force');
  t.equal(code, 0, stderr);
  t.comment(stdout);
  t.equal(stdout.match(/^ +passed +goconserver /gm)?.length, 2);
  t.match(stdout, /^drill passed: mn1 is the active node; not asked: .*ntp/m);
});

test('rcons connects after a move to a host that keeps its own name, and no unit has failed', async (t) => {
  await mn2.writeFile('/etc/lvm/lvm.conf', 'system_id_source = "uname"\n');
  await site.move('mn2');
  t.equal(await mn2.run(['hostname']), 'mn2\n');
  await servesConsole(t, mn2);
  t.equal(await shown(mn1, 'ActiveState'), 'inactive');
  t.notMatch(await mn2.run(['journalctl', '-u', 'goconserver']), 'Failed with result');
});

test('the console logs are rotated on the active and on the passive node', async (t) => {
  for (const node of site.lab.nodes) await rotatesLogs(t, node);
});

test('after the removal, only the host that keeps xCAT connects to the console', async (t) => {
  await mn2.run(['crm_resource', '--wait', '--timeout=120s'], limit);
  await mn2.run(['xcatha-setup', 'remove', '--yes'], limit);
  t.match(await mn1.run(['xcatha-setup', 'remove', '--yes'], limit), /xCAT stays on another host: .*goconserver/);
  t.strictSame([await shown(mn1, 'ActiveState'), await shown(mn1, 'UnitFileState')], ['inactive', 'disabled']);
  t.strictSame([await shown(mn2, 'ActiveState'), await shown(mn2, 'UnitFileState')], ['active', 'enabled']);
  await servesConsole(t, mn2);
  await rotatesLogs(t, mn2);
});

test('the lab is taken down', async () => {
  await site.lab.down();
});
