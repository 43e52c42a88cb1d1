import { test } from 'tap';
import { freshSite, limit } from './support/backup-steps';
import { backUp, printedCommands, restoreTables } from './support/table-steps';

// xcatd gives its own TFTP server new options only at a restart. `restore --tables` restarts it for that only if it is safe.

test("restore --tables beside xcatd's own TFTP server", async (t) => {
  const site = await freshSite(t, 'restore-tftp', {});
  for (const { name } of site.lab.nodes) await site.setUp(name);
  const node = await site.waitActive();
  const backup = await backUp(node, '/shared/table-backups');
  const network = ['crm_resource', '--resource', 'xcat-network'];
  const excepted = (await node.run([...network, '--get-parameter', 'except'])).trim();
  await node.run([...network, '--set-parameter', 'except', '--parameter-value', `${excepted},tftp`]);
  await node.run(['crm_resource', '--wait'], limit);
  await node.run(['systemctl', 'stop', 'xcatha-tftp']);

  const startWithTypo = async () => {
    await site.xcat(node, 'chtab', 'key=tftpdir', 'site.value=/tftpbot');
    await node.run(['systemctl', 'restart', 'xcatd'], limit);
  };
  const xcatdRun = () => node.run(['systemctl', 'show', '--property=InvocationID', 'xcatd']);
  const tftpArguments = () => node.run(['pgrep', '--list-full', '--ignore-case', 'in.tftpd']);
  const maintenance = (value: string) => node.run(['crm_attribute', '--name', 'maintenance-mode', '--update', value]);
  const restoreAfter = async (key: string, value: string) => {
    await site.xcat(node, 'chtab', `key=${key}`, `site.value=${value}`);
    const { code, stdout, stderr } = await restoreTables(node, backup);
    return { code, output: stdout + stderr };
  };
  await startWithTypo();
  const before = await xcatdRun();
  t.match(await tftpArguments(), /in\.tftpd .*-s \/tftpbot /);

  await maintenance('true');
  const unmanaged = await restoreAfter('tftpdir', '/tftpbot');
  t.match(unmanaged, { code: 0, output: /has other options .* the cluster does not manage xcat-services/s });
  t.equal(await xcatdRun(), before, 'xcatd is not restarted in maintenance mode');
  await maintenance('false');

  await node.run(['systemd-run', '--unit=flash', 'bash', '-c', 'exec -a "xcatd SSL: rflash to cn1" sleep 600']);
  const flashing = await restoreAfter('tftpdir', '/tftpbot');
  t.match(flashing, { code: 0, output: /has other options .* rflash is running/s });
  t.equal(await xcatdRun(), before, 'nor while rflash runs');
  await node.run(['systemctl', 'stop', 'flash']);

  const otherRow = await restoreAfter('ntpservers', '10.88.0.254');
  t.equal(otherRow.code, 0, otherRow.output);
  t.equal(await xcatdRun(), before, 'nor for another row of the site table');

  const [restart] = printedCommands(flashing.output, /^systemctl restart xcatd/);
  await node.run(['bash', '-c', restart], limit);
  t.match(await tftpArguments(), / -s \/tftpboot\b/, 'the printed command applies the restored directory');

  await startWithTypo();
  t.match(await restoreAfter('tftpdir', '/tftpbot'), { code: 0, output: /restarting xcatd: xcatd's own TFTP server/ });
  t.match(await tftpArguments(), / -s \/tftpboot\b/, 'otherwise the restore applies it');
});
