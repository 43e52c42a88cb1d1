import { test } from 'tap';
import { Lab, type LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { tracesOf } from '../lab/traces';
import { apparmorDenials } from './support';

// What the scenarios rely on in a lab of guests. Without these properties they could pass and show nothing.

test('a lab of virtual machines supports commands, network faults, fencing and reboots', async (t) => {
  const name = 'guests';
  const lab = await Lab.up({ name, kernel: {}, cluster: false, secondNetwork: true, log: (line) => t.comment(line) });
  t.teardown(() => lab.down());
  const [first, second] = lab.nodes as [LabNode, LabNode];

  await t.test('commands run as in a container', async (t) => {
    const input = 'ä'.repeat(100_000);
    const result = await first.exec(['sh', '-c', 'cat; echo "$WORD" >&2; exit 3'], { input, env: { WORD: 'word' } });
    t.same(result, { code: 3, stdout: input, stderr: 'word\n', timedOut: false });
    t.equal((await first.exec(['no-such-program'])).code, 127);
    t.match(await first.exec(['sleep', '86400'], { timeoutMs: 1000 }), { code: 137, timedOut: true });
    await waitUntil(async () => (await first.exec(['pidof', 'sleep'])).code === 1, 120_000, 'the command is killed');
  });

  await t.test('disconnecting one cable does not affect the others', async (t) => {
    const reaches = async (address: string) => (await first.exec(['ping', '-c', '1', '-w', '5', address])).code === 0;
    await second.cutNetwork('second');
    t.same([await reaches('10.88.0.2'), await reaches('10.89.0.2')], [true, false]);
    await second.restoreNetwork('second');
    await waitUntil(() => reaches('10.89.0.2'), 120_000, 'the cable is back');
  });

  await t.test('a denial by AppArmor is noticed', async (t) => {
    t.same(apparmorDenials(first), []);
    await first.exec(['aa-exec', '--profile=named', 'cat', '/etc/fstab']);
    await waitUntil(() => apparmorDenials(first).join().includes('/etc/fstab'), 120_000, 'the denial is logged');
  });

  await t.test("fencing works without a network link, and discards the guest's page cache", async (t) => {
    await second.run(['sysctl', 'vm.dirty_writeback_centisecs=0']);
    await second.run(['sh', '-c', 'echo kept >/root/synced; echo >/root/cached; sync; echo lost >>/root/cached']);
    const running = second.exec(['sleep', '86400']);
    await first.cutNetwork();
    await first.run(['fence_lab', '-o', 'off', '-n', second.name]);
    t.match(lab.fencings(), [{ node: second.name }]);
    t.match(await running, { code: 137, timedOut: false });
    t.same([await second.readFile('/root/synced'), await second.readFile('/root/cached')], ['kept\n', '\n']);
  });

  await t.test('a guest reboots, boots and powers off', async (t) => {
    await Promise.all([first.reboot(), second.boot()]);
    t.ok(first.networkIsCut());
    await second.poweroff();
    t.same([first.hasPower(), second.hasPower()], [true, false]);
  });

  await lab.down();
  t.same(tracesOf(name), [], 'nothing is left');
});
