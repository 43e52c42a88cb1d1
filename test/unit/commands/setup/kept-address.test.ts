import { execFileSync } from 'node:child_process';
import { chmodSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { bootAddressWarning } from '../../../../lib/commands/setup/kept-address/boot-advice';
import { keptAddresses } from '../../../../lib/commands/setup/kept-address/preflight';
import { keepAddressStep, keepHostnameStep } from '../../../../lib/commands/setup/kept-address/steps';
import { render } from '../../../../lib/findings/render';
import { currentHostname } from '../../../../lib/host/names/hostname';
import { nicAddresses } from '../../../../lib/host/network/addresses';
import { readCopyProgress, recordKeptAddresses, writeCopyProgress } from '../../../../lib/journal/removal-progress';
import { Deadline } from '../../../../lib/ocf/deadline';
import { parseCib } from '../../../../lib/pacemaker/cib';
import { commandsMatching } from '../../../lab/command-lines';
import { type MachineOptions, machine } from '../../agents/machine';

const main = { nic: 'eth0', ip: '10.0.0.100', prefix: 24, label: 'eth0:0', hostname: 'xcatmn', namesHost: true };
const further = { nic: 'eth0', ip: '10.0.0.101', prefix: 24, label: 'eth0:0', hostname: undefined };
const soon = () => Deadline.in(60_000);
const context = {
  node: 'mn1',
  set: 'set-1',
  takesData: true,
  attachments: [{ path: '/install' }, { path: '/etc/xcat' }],
  virtual: [{ ip: main.ip, hostname: 'xcatmn' }, { ip: further.ip }],
  journal: { options: { nic: 'eth0' } },
  kept: [main, further],
};
const files = { '/etc/hosts': '127.0.0.1 localhost\n', '/var/lib/xcatha/set.json': '{}' };
const chosen = async (isAsked: boolean, changes = {}) =>
  keptAddresses({ ...context, ...changes }, isAsked, await parseCib('<cib><configuration/></cib>'), soon());

async function runSteps(): Promise<void> {
  for (const step of [keepAddressStep, keepHostnameStep]) {
    if ((await step.check(context)).state === 'todo') await step.run({ context, warn: () => {} });
  }
}

test('only the node that gets the data keeps the addresses, and only on request', async (t) => {
  machine(t, { files });
  t.strictSame(await chosen(true), [main, further]);
  t.equal(await chosen(false), undefined);
  t.equal(await chosen(true, { takesData: false }), undefined);
});

test('a set-up without --hostname has the name of /etc/hosts', async (t) => {
  machine(t, { files: { ...files, '/etc/hosts': '10.0.0.100 xcatmn.site.test\n' } });
  t.strictSame(await chosen(true, { virtual: [{ ip: main.ip }] }), [main]);
});

test('a name that two addresses have in common stays with the first', async (t) => {
  machine(t, { files });
  const virtual = [main, further].map(({ ip }) => ({ ip, hostname: 'xcatmn' }));
  t.strictSame(await chosen(true, { virtual }), [main, further]);
});

test('a removal that was begun with the option resumes with the same addresses, also after a new copy', async (t) => {
  machine(t, { files });
  await recordKeptAddresses(context);
  await writeCopyProgress({ ...readCopyProgress('set-1', 'another claim'), paths: ['/install', '/etc/xcat'] });
  for (const isAsked of [true, false])
    t.same(await chosen(isAsked, { virtual: [{ ip: main.ip }] }), [
      main,
      { nic: 'eth0', ip: further.ip, prefix: 24, label: 'eth0:0' },
    ]);
});

test('the option can be added to an interrupted removal until the tables may have changed', async (t) => {
  machine(t, { files });
  await writeCopyProgress({ set: 'set-1', paths: ['/install'] });
  t.strictSame(await chosen(true), [main, further]);
  await writeCopyProgress({ set: 'set-1', paths: ['/install', '/etc/xcat'] });
  await t.rejects(chosen(true), /begun without --keep-address/);
  t.equal(await chosen(false), undefined);
});

test('after a failure of any one change, a second run reaches the same state', async (t) => {
  let changes: string[] = [];
  const reachesEnd = async (t: Test, host: ReturnType<typeof machine>) => {
    await runSteps();
    t.strictSame(
      (await nicAddresses(soon())).map(({ ip }) => ip),
      ['10.0.0.1', main.ip, further.ip],
    );
    t.equal(currentHostname(), 'xcatmn');
    t.equal(readFileSync('/etc/hostname', 'utf8'), 'xcatmn\n');
    t.equal(host.files()['/etc/hosts'], '10.0.0.100 xcatmn\n127.0.0.1 localhost\n');
  };
  await t.test('no failure', async (t) => {
    const host = machine(t, { files });
    await reachesEnd(t, host);
    changes = host.changes();
    await reachesEnd(t, host);
  });
  t.ok(changes.length >= 5, changes.join('; '));
  for (const change of changes) {
    await t.test(change, async (t) => {
      const host = machine(t, { files });
      host.refuse(change);
      await runSteps().catch(() => {});
      host.refuse(undefined);
      await reachesEnd(t, host);
    });
  }
});

test('an address for which another host answers is not taken', async (t) => {
  const reply = 'Sent 1 probes\nUnicast reply from 10.0.0.100 [02:00:00:00:00:02]  0.6ms\nReceived 1 response(s)\n';
  machine(t, { files, programs: { timeout: () => ({ code: 1, stdout: reply }) } });
  t.equal((await keepAddressStep.check(context)).state, 'impossible');
  await t.rejects(keepAddressStep.run({ context, warn: () => {} }), /answers for 10\.0\.0\.100/);
  t.equal((await nicAddresses(soon())).length, 1);
});

test('a host that runs sbd keeps its name', async (t) => {
  machine(t, { files, units: { sbd: { processes: ['/usr/sbin/sbd'] } } }).systemd.systemctl(['start', 'sbd'], '');
  await runSteps();
  t.strictSame([currentHostname(), readFileSync('/etc/hostname', 'utf8')], ['mn1', 'mn1\n']);
});

test('a host whose name LVM needs keeps it', async (t) => {
  machine(t, { files: { ...files, '/etc/lvm/lvm.conf': 'system_id_source = "uname"\n' } });
  await runSteps();
  t.strictSame([currentHostname(), readFileSync('/etc/hostname', 'utf8')], ['mn1', 'mn1\n']);
});

/** The advice on a simulated host, which is gone afterwards, so that the test can run real programs. */
async function adviceOn(t: Test, options: MachineOptions, kept: readonly object[] = [main]): Promise<string> {
  let text = '';
  await t.test('the advice is printed', async (t) => {
    machine(t, options).systemd.systemctl(['start', ...Object.keys(options.units ?? {})], '');
    text = render(await bootAddressWarning(kept, soon())).join('\n');
    t.notMatch(text, /^.{101}/m);
  });
  return text;
}

/** Runs the printed commands twice in a directory, with programs that print their arguments. */
function runAsPrinted(t: Test, advice: string, record = '#!/bin/sh\necho "$*"\n', own = '10.0.0.1') {
  const ip = `#!/bin/sh\necho "inet ${own}/24"\n`;
  const root = t.testdir({ bin: { nmcli: record, netplan: record, ip }, etc: { netplan: {} } });
  for (const name of ['nmcli', 'netplan', 'ip']) chmodSync(join(root, 'bin', name), 0o755);
  const script = commandsMatching(advice, /^ +(nmcli|ip) /)
    .join('\n')
    .replaceAll('/etc/', './etc/');
  const options = { cwd: root, env: { PATH: `${root}/bin:/usr/bin:/bin` }, encoding: 'utf8' } as const;
  execFileSync('sh', ['-ec', script], options);
  return { root, output: execFileSync('sh', ['-ec', script], options) };
}

const uuid = '5fb06bd0-0bb0-7ffb-45f1-d6edd65f3e03';
const withNetworkManager = (state: string, files = {}): MachineOptions => ({
  files,
  units: { NetworkManager: { processes: ['/usr/sbin/NetworkManager'] } },
  programs: { nmcli: () => `lo:connected (externally):1\neth0:${state}:${uuid}\n` },
});
const withNetworkd = (file: string, files = {}): MachineOptions => ({
  files: { '/sys/class/net/eth0/ifindex': '2\n', '/run/systemd/netif/links/2': `NETWORK_FILE=${file}\n`, ...files },
});
const words = (text: string) => text.replace(/\s+/g, ' ');

test("NetworkManager gets the first address of a network before the host's own, and others after it", async (t) => {
  const six = { nic: 'eth0', ip: 'fd00::100', prefix: 64 };
  const { output } = runAsPrinted(t, await adviceOn(t, withNetworkManager('connected'), [main, further, six]));
  t.strictSame(output.trim().split('\n'), [
    `connection modify ${uuid} -ipv4.addresses 10.0.0.1/24 +ipv4.addresses 10.0.0.100/24,10.0.0.1/24`,
    `connection modify ${uuid} +ipv4.addresses 10.0.0.101/24`,
    `connection modify ${uuid} +ipv6.addresses fd00::100/64`,
  ]);
});

test("netplan gets a file that it reads before the installer's", async (t) => {
  const host = withNetworkd('/run/systemd/network/10-netplan-bond0.network', {
    '/sys/class/net/eth0/uevent': 'DEVTYPE=bond\n',
  });
  const { root, output } = runAsPrinted(t, await adviceOn(t, host));
  const file = join(root, 'etc/netplan/00-0-xcat-address.yaml');
  t.equal(readFileSync(file, 'utf8'), 'network: {bonds: {"bond0": {addresses: ["10.0.0.100/24"]}}}\n');
  t.equal(statSync(file).mode & 0o777, 0o600);
  t.equal(output, 'generate\n');
});

test("on the other host, netplan's command fails and adds nothing", async (t) => {
  const advice = await adviceOn(t, withNetworkd('/run/systemd/network/10-netplan-eth0.network'));
  t.throws(() => runAsPrinted(t, advice, undefined, '10.0.0.2'), /Command failed/);
  t.strictSame(readdirSync(join(t.testdirName, 'etc/netplan')), []);
});

test('a file that netplan refuses does not stay', async (t) => {
  const advice = await adviceOn(t, withNetworkd('/run/systemd/network/10-netplan-eth0.network'));
  t.match(advice, 'ethernets');
  const { root } = runAsPrinted(t, advice, '#!/bin/sh\nexit 1\n');
  t.strictSame(readdirSync(join(root, 'etc/netplan')), []);
});

test("a VLAN gets its address in netplan's existing file", async (t) => {
  const files = {
    '/sys/class/net/eth0/uevent': 'DEVTYPE=vlan\n',
    '/etc/netplan/site.yaml': 'addresses: [10.0.0.1/24]\n',
  };
  const advice = await adviceOn(t, withNetworkd('/run/systemd/network/10-netplan-eth0.network', files));
  t.match(words(advice), 'add 10.0.0.100/24 to the configuration of eth0, before 10.0.0.1 in /etc/netplan/site.yaml');
});

test('for the other programs, the advice names the file and the lines', async (t) => {
  const edit = (file: string, lines: string) =>
    `in ${file}, replace the address 10.0.0.1 with 10.0.0.100, and then append these lines: ${lines}`;
  const network = '/etc/systemd/network/10-eth0.network';
  const networkd = withNetworkd(network, { [network]: '[Network]\nAddress=10.0.0.1/24\n' });
  t.match(words(await adviceOn(t, networkd)), edit(network, '[Network] Address=10.0.0.1/24'));

  const interfaces = '/etc/network/interfaces.d/lan';
  const ifupdown = {
    '/run/network/ifstate': 'lo=lo\neth0=lan\n',
    [interfaces]: 'iface lan inet static\n address 10.0.0.1/24\n',
  };
  const external = withNetworkManager('connected (externally)', ifupdown);
  t.match(words(await adviceOn(t, external)), edit(interfaces, 'iface lan inet static address 10.0.0.1/24'));

  const script = '/etc/sysconfig/network-scripts/ifcfg-eth0';
  const scripts = { files: { [script]: 'IPADDR=10.0.0.1\nPREFIX=24\nIPADDR1=10.5.0.1\n' } };
  t.match(words(await adviceOn(t, scripts)), edit(script, 'IPADDR2=10.0.0.1 PREFIX2=24'));
});

test('where no known program configures the interface, the advice says what to add', async (t) => {
  t.match(words(await adviceOn(t, {})), 'add 10.0.0.100/24 to the configuration of eth0, before 10.0.0.1');
});
