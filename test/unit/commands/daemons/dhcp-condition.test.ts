import { readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { agent as vip } from '../../../../agents/xcat-vip';
import { runDhcpCondition } from '../../../../lib/commands/daemons/dhcp-condition';
import { runInternalCommand } from '../../../../lib/commands/daemons/internal-commands';
import { takeLock } from '../../../../lib/host/lock';
import { locks } from '../../../../lib/host/run-state';
import { machine } from '../../agents/machine';
import { recorded } from '../check/samples';

const cibFile = '/var/lib/pacemaker/cib/cib.xml';
const setFile = '/var/lib/xcatha/set.json';
const cib = recorded('cib-fenced.xml');
const withExcept = cib.replace(
  'type="xcat-services">',
  '$&<instance_attributes id="a"><nvpair id="b" name="except" value="dhcpd"/></instance_attributes>',
);

function passiveNode(t: Test) {
  const node = machine(t, {
    files: { [setFile]: '{"set":"our-set"}', [cibFile]: cib },
    units: { pacemaker: { processes: ['/usr/sbin/pacemakerd'] } },
  });
  node.systemd.systemctl(['start', 'pacemaker'], '');
  return node;
}

test('DHCP does not start on a passive node, and the journal says why', async (t) => {
  passiveNode(t);
  const said: string[] = [];
  t.equal(await runDhcpCondition((line) => said.push(line)), 1);
  t.match(said, [/this node is passive/]);
});

test('a mistyped parameter does not let a second DHCP server start', async (t) => {
  passiveNode(t);
  writeFileSync(cibFile, withExcept.replace('value="dhcpd"', 'value="consoels"'));
  t.equal(await runDhcpCondition((line) => t.comment(line)), 1);
});

const exceptions: Readonly<Record<string, (node: ReturnType<typeof passiveNode>) => unknown>> = {
  'the shared data is attached': () => symlinkSync('/shared/xcat/install', '/install'),
  'the node is not set up': () => rmSync(setFile),
  'xcatha-setup is running': () => takeLock(locks.setup),
  'Pacemaker is stopped and disabled': (node) => node.systemd.end('pacemaker'),
  'the site runs DHCP itself': () => writeFileSync(cibFile, withExcept),
  'the CIB cannot be read': () => writeFileSync(cibFile, '<cib'),
};

for (const [situation, make] of Object.entries(exceptions)) {
  test(`DHCP may start if ${situation}`, async (t) => {
    make(passiveNode(t));
    t.equal(await runDhcpCondition(t.fail), 0);
  });
}

test('the start condition corrects the DHCP configuration, and allows the start even if that fails', async (t) => {
  const node = machine(t, { files: { '/etc/hosts': '', '/etc/dhcp/dhcpd.conf': 'next-server 10.0.0.1;\n' } });
  await node.run(vip, 'start', { ip: '10.0.0.100', hostname: 'mn' });
  const said: string[] = [];
  const condition = () => runInternalCommand(['dhcp-condition', 'isc'], (text) => said.push(text));
  node.refuse('write /etc/dhcp/dhcpd.conf');
  t.equal(await condition(), 0);
  node.refuse(undefined);
  t.equal(await condition(), 0);
  t.match(said, [/not corrected: .*EIO/, /^corrected \/etc\/dhcp\/dhcpd.conf/]);
  t.equal(readFileSync('/etc/dhcp/dhcpd.conf', 'utf8'), 'next-server 10.0.0.100;\n');
});
