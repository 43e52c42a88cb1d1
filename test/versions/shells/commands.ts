import { readFileSync, writeFileSync } from 'node:fs';
import { comment, setTimeout as setFileTimeout, test } from 'tap';
import { usesMasterRole } from '../../../lib/cluster/state/storage';
import { parseCib } from '../../../lib/pacemaker/cib';
import { cibFile } from '../../conformance/takeover-cib';
import { corosyncConf } from '../../lab/corosync';
import { cases, commandsOf, liveSubcommands, shells } from './cases';
import { cibHas, emptyPair, prepareHost, runningPair, type, typeAtTerminal } from './host';
import { manualCommands } from './manual';

// The commands of the manual and of xcatha's messages, with the real pcs and crmsh. This runs inside an image: see image.ts.
setFileTimeout(0);
prepareHost();
comment(type('dpkg-query --show pcs crmsh pacemaker'));

const inManual = manualCommands();
const pair = runningPair();

for (const one of cases) {
  const { given, needsTerminal, adds, removes } = one;
  const isDone = () => (adds ? cibHas(adds) : !cibHas(removes));
  for (const command of commandsOf(one, inManual)) {
    test(command, async (t) => {
      writeFileSync(cibFile, given?.(pair) ?? pair);
      t.notOk(isDone(), 'there is something to do');
      const output = needsTerminal ? typeAtTerminal(command) : type(command);
      t.ok(isDone(), 'it is done', { output });
    });
  }
}

test('the subcommands that need a running cluster exist', async (t) => {
  for (const command of liveSubcommands) {
    const [shell, level, ...rest] = command.split(' ');
    const name = rest.join(' ');
    const help = type(shell === 'crm' ? `crm help ${level} ${name}` : `/usr/sbin/${command} --help`);
    t.match(help, new RegExp(`^\\s*(usage: .*)?${name} [[<(]`, 'im'), command);
  }
});

test("the quick start's pcs cluster setup writes corosync.conf", async (t) => {
  const command = inManual.find((one) => one.startsWith('pcs cluster setup '));
  type(`/usr/sbin/${command.replace('--enable --start --wait', '--corosync_conf /tmp/corosync.conf')}`);
  const written = readFileSync('/tmp/corosync.conf', 'utf8');
  for (const line of ['consensus: 600', 'knet_ping_interval: 200', 'knet_ping_timeout: 1500', 'two_node: 1'])
    t.match(written, line);
});

test('status shows the group', async (t) => {
  writeFileSync(cibFile, pair);
  writeFileSync('/tmp/status.conf', corosyncConf(['mn1', 'mn2']));
  for (const command of ['crm status', 'pcs status --corosync_conf /tmp/status.conf'])
    t.match(type(command), /xcat-vip.*Started mn1/, command);
});

const loaders = { crm: 'crm configure load update /tmp/group', pcs: `PATH=/usr/sbin:$PATH sh /tmp/group ${cibFile}` };

for (const shell of shells) {
  test(`${shell} loads what xcatha-setup generate prints`, async (t) => {
    writeFileSync(cibFile, emptyPair());
    // DRBD's roles have their present names only from Pacemaker 2.1 and pcs 0.10.10 on.
    const hasOldRoles = usesMasterRole(await parseCib(pair));
    const storage = hasOldRoles ? '--device /dev/sdb --fstype ext4' : '--drbd /dev/sdb';
    type(`xcatha-setup generate --format ${shell} -v 10.0.0.100 -p /shared ${storage} >/tmp/group`);
    type(loaders[shell]);
    t.ok(cibHas('//group[@id="g-xcat"][primitive[1]/@id="xcat-vip"][primitive[4]/@id="xcat-services"]'), 'the group');
    t.ok(cibHas('//rsc_colocation[@with-rsc="fs-xcat"]'), 'on its file system');
    t.equal(cibHas('//rsc_colocation[@rsc="fs-xcat"][@with-rsc-role="Promoted"]'), !hasOldRoles, 'on DRBD');
  });
}
