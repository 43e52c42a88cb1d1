import { chmodSync, mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { type Test, test } from 'tap';
import { cleanUpAfterCrash } from '../../../lib/commands/daemons/boot-cleanup';
import { clusterManagedUnits } from '../../../lib/host/programs/owned-units';
import { installedUnit } from '../../../lib/host/programs/unit-files';
import { unitLinks } from '../../../lib/host/programs/unit-links';
import { Deadline } from '../../../lib/ocf/deadline';
import { noLog } from '../../../lib/ocf/log';
import { chooseDhcp } from '../../../lib/resources/services/dhcp/dhcpd';
import { ownedUnits } from '../../../lib/resources/services/unit-settings';
import { inAction } from '../in-action';
import { machine } from './machine';

// A daemon-reload deletes the generated units and writes them again. A takeover has to survive one, and should cause none.

const dhcpd = 'isc-dhcp-server';
const script = { [`/etc/init.d/${dhcpd}`]: '' };
const generated = `/run/systemd/generator.late/${dhcpd}.service`;
const dropIn = (unit: string) => `/run/systemd/system/${unit}.service.d/50-xcatha.conf`;

/** A node with both DHCP servers, whose systemd has loaded dhcpd from this file, or is silent (null). Returns the questions to systemd. */
function nodeWith(t: Test, files: Readonly<Record<string, string>>, loaded: string | null) {
  const questions: string[] = [];
  const systemctl = (args) => {
    questions.push(args.join(' '));
    return loaded === null ? null : `FragmentPath=${loaded}\n`;
  };
  const servers = { '/usr/sbin/dhcpd': '', '/lib/systemd/system/kea-dhcp4-server.service': '' };
  machine(t, { files: { ...servers, ...files }, programs: { systemctl } });
  chmodSync('/usr/sbin/dhcpd', 0o755);
  return questions;
}

for (const [moment, files] of [
  ['missing', script],
  ['still empty', { ...script, [generated]: '' }],
] as const) {
  test(`ISC dhcpd is chosen, with its hook and PID file, while its generated unit is ${moment}`, async (t) => {
    nodeWith(t, files, generated);
    t.strictSame(chooseDhcp('isc'), { backend: 'isc' });
    const settings = ownedUnits([{ name: 'dhcpd', units: [dhcpd] }])[0].settings.join('\n');
    t.match(settings, /^ExecCondition=.*"dhcp-condition" "isc"$/m, 'the hook that writes the virtual address');
    t.match(settings, /^PIDFile=/m);
  });
}

test('a unit of the cluster that another generator writes stays installed', async (t) => {
  nodeWith(t, { [dropIn(dhcpd)]: '' }, `/run/systemd/generator/${dhcpd}.service`);
  t.equal(installedUnit([dhcpd]), dhcpd);
});

for (const [what, files, loaded] of [
  ['an init script that systemd ignores', script, ''],
  ['a removed package that systemd still remembers', { [dropIn(dhcpd)]: '' }, `/lib/systemd/system/${dhcpd}.service`],
] as const) {
  test(`${what} is not installed`, async (t) => {
    nodeWith(t, files, loaded);
    t.equal(chooseDhcp('isc').backend, 'kea');
  });
}

test('systemd is not asked about a unit that has its file, or that has left no trace', async (t) => {
  const questions = nodeWith(t, { ...script, [generated]: '[Service]\n' }, generated);
  t.equal(installedUnit(['dhcp3-server', dhcpd]), dhcpd);
  t.strictSame(questions, []);
});

test('each action asks once about a unit that systemd does not have', async (t) => {
  const questions = nodeWith(t, script, '');
  const lookTwice = async () => [installedUnit([dhcpd]), installedUnit([dhcpd])];
  for (const count of [1, 2]) {
    t.strictSame(await inAction('monitor', lookTwice), [undefined, undefined]);
    t.equal(questions.length, count);
  }
});

test('the link that enables an init script is found although a reload removes it for a moment', async (t) => {
  const wants = '/run/systemd/generator.late/multi-user.target.wants';
  let answers = 0;
  // A reload begins right after the first answer, and has finished by the second.
  const systemctl = () => {
    answers++;
    if (answers === 1) rmSync('/run/systemd/generator.late', { recursive: true });
    if (answers === 2) {
      mkdirSync(wants, { recursive: true });
      symlinkSync(generated, `${wants}/${dhcpd}.service`);
    }
    return 'running';
  };
  machine(t, { files: { [generated]: '' }, programs: { systemctl } });
  t.match(await unitLinks(Deadline.in(60_000)), [{ name: `${dhcpd}.service`, wantedBy: 'multi-user.target' }]);
});

const server = { '/usr/lib/postgresql/15/bin/postgres': '', '/usr/lib/postgresql/17/bin/psql': '' };
const cluster = (name: string) => ({ ...server, [`/etc/postgresql/15/${name}/postgresql.conf`]: '' });
const twoClusters = { ...cluster('main'), ...cluster('xcat') };

for (const [what, files, database, units] of [
  ['MariaDB', { '/lib/systemd/system/mariadb.service': '' }, { engine: 'mariadb' }, ['mariadb']],
  ["Debian's default cluster", server, { engine: 'postgresql' }, ['postgresql@15-main']],
  ['no cluster that the site has created', cluster('other'), { engine: 'postgresql' }, []],
  [
    'the named one of two clusters',
    twoClusters,
    { engine: 'postgresql', unit: 'postgresql@15-xcat' },
    ['postgresql@15-xcat'],
  ],
  ['neither of two clusters', twoClusters, { engine: 'postgresql' }, []],
  ['no invalid unit', server, { engine: 'postgresql', unit: 'postgresql.service' }, []],
  ["none of the site's servers if xCAT uses SQLite", cluster('main'), { engine: 'sqlite' }, []],
] as const) {
  test(`a boot writes the drop-in of ${what}`, async (t) => {
    machine(t, { files });
    t.strictSame(await cleanUpAfterCrash([], noLog, database), []);
    t.strictSame(clusterManagedUnits(), units);
  });
}

// This comes last, because the process remembers the silence.
test('a silent systemd is asked once, and the unit does not count as missing', async (t) => {
  const questions = nodeWith(t, script, null);
  t.strictSame([chooseDhcp('isc').backend, installedUnit([dhcpd])], ['isc', dhcpd]);
  t.equal(questions.length, 1);
});
