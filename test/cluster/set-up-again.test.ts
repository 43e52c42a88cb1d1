import { teardown, test } from 'tap';
import { Bmcs, bmcPassword, type LabNode } from '../lab';
import { deviceChoices, setUpOnDevice } from './support/device-pair';
import { guideBlocks } from './support/guide-commands';
import { Site } from './support/site';

// Later runs of the set-up on a pair with a shared disk: they finish what a killed run has left, and do what they are asked or fail.

const limit = { timeoutMs: 600_000 };

let site: Site;
let active: LabNode;

teardown(() => site?.lab.down());

const shell = (command: string, node = active) => node.run(['sh', '-ec', `exec 2>&1; ${command}`], limit);
const attempt = (command: string, node = active) => node.exec(['sh', '-c', `exec 2>&1; ${command}`], limit);
const killWhen = (command: string, condition: string) =>
  shell(`${command} & while kill -0 $! && ! ${condition}; do sleep 0.05; done; kill -9 $!`);

test('a pair is set up', async (t) => {
  site = await Site.fresh('set-up-again', (line) => t.comment(line), { ...deviceChoices, fencedBy: 'setup' });
  await setUpOnDevice(site);
  active = await site.waitActive();
  t.match(await shell('xcatha-setup'), 'nothing to do');
});

test("a BMC's password is changed by the guide's command, and never shown", async (t) => {
  const bmcs = await Bmcs.start(site.lab);
  const [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  const [[change = ''] = []] = guideBlocks('change.md', 'Another BMC password or address');
  const stored = () => shell('crm_resource --resource fence-mn1 --get-parameter password');
  const values = `lanplus=1,ip=${bmcs.addressOf(mn1)},username=root,password=@/root/ipmi.password`;
  const register = `xcatha-setup --fence mn1=fence_ipmilan:${values}`;
  await mn2.writeFile('/root/ipmi.password', `${bmcPassword}\n`, 0o600);
  t.match(await attempt(register, mn2), { code: 2, stdout: /fence-mn1 uses fence_lab/ });
  await shell(`crm --force -w resource stop fence-mn1; pcs stonith delete fence-mn1; ${register}`, mn2);

  const password = 'n3w&<"secret';
  await mn2.writeFile('/root/ipmi.password', `${password}\n`, 0o600);
  t.match(await attempt(`${change} --yes`, mn2), { code: 2, stdout: /does not answer with the new password/ });
  t.equal(await stored(), `${bmcPassword}\n`, 'a device that works is not broken');
  await bmcs.setPassword(mn1, password);
  const output = (await shell(`${change} --dry-run`, mn2)) + (await shell(change, mn2));
  t.match(output, 'change password of fencing device fence-mn1');
  t.notMatch(output, 'n3w');
  t.equal(await stored(), `${password}\n`);
  await shell('crm_resource --wait; stonith_admin --query fence-mn1', mn2);
  t.match(await shell(register, mn2), 'nothing to do');
});

test('the next run deletes the constraint of a killed change of the netmask', async (t) => {
  for (const node of site.lab.nodes) {
    const change = `ip address add ${node.address}/23 dev eth0; ip address delete ${node.address}/24 dev eth0`;
    await shell(`sysctl -q net.ipv4.conf.eth0.promote_secondaries=1; ${change}`, node);
  }
  await killWhen('xcatha-setup --netmask 23 --yes', 'crm_resource -r xcat-vip -g cidr_netmask | grep -qx 23');
  t.match(await shell('cibadmin --query --scope constraints'), 'g-xcat-restarts-here');
  t.comment(await shell('xcatha-setup'));
  t.notMatch(await shell('cibadmin --query --scope constraints'), 'g-xcat-restarts-here');
  t.equal((await site.waitActive()).name, active.name);
});

test("the next run clears the failures of a killed repair of the group, and no later run clears another's", async (t) => {
  const fail = `crm_attribute --node ${site.other(active).name} --lifetime reboot --name 'fail-count-xcat-db#start_0' --update INFINITY`;
  await shell(`pcs resource delete xcat-services; crm_resource --wait; ${fail}`);
  // The cleanup is held up, so that the run is killed before it.
  const held =
    '#!/bin/sh\n[ "$1" != --cleanup ] || { touch /run/cleaning; exec sleep 5; }\nexec /usr/sbin/crm_resource "$@"\n';

  await active.writeFile('/usr/local/sbin/crm_resource', held, 0o755);
  await killWhen('xcatha-setup --yes', 'test -e /run/cleaning');
  await shell('rm /usr/local/sbin/crm_resource');
  t.match(await shell('crm_resource --wait; cibadmin --query --scope status'), 'fail-count-xcat-db');
  t.comment(await shell('xcatha-setup'));
  t.notMatch(await shell('cibadmin --query'), /fail-count-|xcatha-group-repair/);
  active = await site.waitActive();
  t.match(await shell(`${fail}; xcatha-setup; cibadmin --query --scope status`), /nothing to do.*fail-count-xcat-db/s);
  await shell('crm_resource --cleanup; crm_resource --wait');
});

for (const id of ['xcat-services', 'fs-xcat']) {
  test(`the set-up fails while ${id} is stopped, and its command starts xCAT`, async (t) => {
    await shell(`crm --wait resource stop ${id}`);
    const isMountedByHand = id === 'fs-xcat';
    if (isMountedByHand) {
      t.not((await attempt('xcatha-setup --yes')).code, 0);
      active = site.lab.node(await site.lab.cluster.waitActive('xcat-disk'));
      await shell(`mount -o loop /shared/disk ${site.directory}`);
    }
    const { code, stdout } = await attempt('xcatha-setup --yes');
    t.comment(stdout);
    t.equal(code, 1);
    t.equal(/unmount \/srv\/xcat/.test(stdout), isMountedByHand);
    if (isMountedByHand) await shell(`umount ${site.directory}`);
    await shell(stdout.match(/^ +crm.*/gm)?.join('\n') ?? 'false');
    active = await site.waitActive();
    t.equal((await attempt('xcatha-setup')).code, 0);
  });
}

test('a new pair is refused while the fs-xcat of a former one is stopped', async (t) => {
  const passive = site.other(active);
  for (const node of [active, passive]) await shell('xcatha-setup remove --yes', node);
  await shell(
    `crm --wait resource stop fs-xcat; mkfs.ext4 -qF /shared/disk; mount -o loop /shared/disk ${site.directory}`,
  );
  const words = site.setupCommand.filter((word) => word !== '--fence' && !word.includes('=fence_lab'));
  t.match(await attempt(words.join(' ')), { code: 2, stdout: /has stopped fs-xcat/ });
  t.match(await site.xcat(active, 'lsdef'), 'cn1');
});
