import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { runInternalCommand } from '../../../../lib/commands/daemons/internal-commands';
import { takeLock } from '../../../../lib/host/lock';
import { locks } from '../../../../lib/host/run-state';
import { startedState } from '../../../../lib/resources/services/started-services';
import { recordAttachedDataSet } from '../../../../lib/xcat/attached-data';
import { machine } from '../../agents/machine';
import { recorded } from '../check/samples';

const cibFile = '/var/lib/pacemaker/cib/cib.xml';
const setFile = '/var/lib/xcatha/set.json';

function cibWith(exceptOnNetwork: string): string {
  const except = (id: string, value: string) =>
    `<instance_attributes id="${id}"><nvpair id="${id}-except" name="except" value="${value}"/></instance_attributes>`;
  const network = `<primitive id="xcat-network" class="ocf" provider="xcat" type="xcat-services">${except('n', exceptOnNetwork)}</primitive>`;
  return recorded('cib-fenced.xml')
    .replace('type="xcat-services">', `$&${except('s', 'network')}`)
    .replace('</resources>', `${network}$&`);
}

function passiveNode(t: Test) {
  return machine(t, { files: { [setFile]: '{"set":"our-set"}', [cibFile]: cibWith('xcatd,consoles') } });
}

function activeNode(t: Test, ...started: string[]): void {
  passiveNode(t);
  recordAttachedDataSet('xcat-shareddata', { directory: '/shared/xcat', attachments: [] });
  for (const id of started) startedState.remember(id, { services: [], site: {} });
}

/** Why the command is refused; undefined if it may run. */
async function refusal(...words: string[]): Promise<string | undefined> {
  let said = '';
  const code = await runInternalCommand(words, (text) => {
    said += text;
  });
  return code === 0 ? undefined : `${code} ${said}`;
}

function openIn(pid: number, file: string): void {
  mkdirSync(`/proc/${pid}/fd`, { recursive: true });
  symlinkSync(file, `/proc/${pid}/fd/9`);
}

test('a passive node refuses commands and xcatd, also while Pacemaker is stopped', async (t) => {
  passiveNode(t);
  t.match(await refusal('guard', 'chtab'), /^75 this host is passive.*xcatha-setup status/);
  t.match(await refusal('guard', 'xcatd', 'in-xcatd'), /^75 this host is passive/);
});

test('a node that is not set up refuses nothing', async (t) => {
  passiveNode(t);
  rmSync(setFile);
  t.equal(await refusal('guard', 'chtab'), undefined);
});

for (const lock of ['/var/lib/dpkg/lock', '/var/lib/rpm/.rpm.lock', '/usr/lib/sysimage/rpm/.rpm.lock']) {
  test(`the holder of ${lock} may run xcatd and its own commands, but another terminal may not`, async (t) => {
    passiveNode(t).systemd.begin('/usr/bin/installer', 777);
    openIn(777, lock);
    t.equal(await refusal('guard', 'xcatd', 'in-xcatd'), undefined);
    t.match(await refusal('guard', 'chtab'), 'passive');
    openIn(process.pid, lock);
    t.equal(await refusal('guard', 'chtab'), undefined);
  });
}

test("genimage does not count as an upgrade of the host, although rpm holds the image's lock", async (t) => {
  passiveNode(t).systemd.begin('/usr/bin/dnf', 777);
  openIn(777, '/install/netboot/rocky9/x86_64/compute/rootimg/var/lib/rpm/.rpm.lock');
  t.match(await refusal('guard', 'xcatd', 'in-xcatd'), 'passive');
});

test('xcatha-setup may run xcatd on a passive node, but another terminal may run nothing meanwhile', async (t) => {
  passiveNode(t);
  takeLock(locks.setup);
  t.equal(await refusal('guard', 'xcatd', 'in-xcatd'), undefined);
  t.match(await refusal('guard', 'chtab'), 'passive');
});

test('makedns and makedhcp are refused while xcat-network is stopped, unless the site runs that service', async (t) => {
  activeNode(t, 'xcat-services');
  for (const words of [
    ['update-hosts', 'makedns'],
    ['update-hosts', 'makedhcp'],
    ['guard', 'makedns'],
  ])
    t.match(await refusal(...words), /^75 xcat-network is stopped/, words.join(' '));
  t.equal(await refusal('guard', 'makegocons'), undefined);
  writeFileSync(cibFile, cibWith('xcatd,consoles,dhcpd'));
  t.equal(await refusal('update-hosts', 'makedhcp'), undefined);
  t.match(await refusal('update-hosts', 'makedns'), 'xcat-network is stopped');
});

test('the commands of the consoles and makedns are refused while xcat-services is stopped', async (t) => {
  activeNode(t, 'xcat-network');
  for (const command of ['makegocons', 'makeconservercf', 'makedns'])
    t.match(await refusal('guard', command), /^75 xcat-services is stopped/, command);
  t.equal(await refusal('guard', 'chtab'), undefined);
});

test('nothing is refused while both resources run', async (t) => {
  activeNode(t, 'xcat-network', 'xcat-services');
  for (const command of ['makegocons', 'makedns', 'makedhcp']) t.equal(await refusal('guard', command), undefined);
});
