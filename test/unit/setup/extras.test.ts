import { resolve } from 'node:path';
import { test } from 'tap';
import { generate } from '../../../lib/cli/generate';
import { unitRefusal } from '../../../lib/features/units/options';
import { setSelfCommand } from '../../../lib/host/programs/self';
import { parseCib } from '../../../lib/pacemaker/cib';
import { optionsKey, readOptions } from '../../../lib/setup/read-options';
import { localPathProblem, mountPointProblem } from '../../../lib/site/rules/shares';
import { extrasProblems } from '../../../lib/site/share-and-unit-options';
import { sourceTree, templates } from '../cluster/sources';

setSelfCommand([process.execPath, resolve(sourceTree, 'build/js/xcatha.js')]);

const usual = { directory: '/srv/shared', nic: 'eth0', ip: '10.0.0.100' };

test('paths that would break a host or overlap with shared data are refused by name', async (t) => {
  const refused = {
    '/': /root directory/,
    'var/spool': /absolute/,
    '/srv/../etc': /plain path/,
    '/etc': /contains \/etc\/passwd/,
    '/etc/shadow': /needed by each host/,
    '/var/lib/pacemaker/': /needed by each host/,
    '/var/lib/pacemaker/cib': /inside \/var\/lib\/pacemaker/,
    '/var/log': /contains \/var\/log\//,
    '/root': /contains \/root\/.ssh/,
    '/srv': /contains \/srv\/shared, which is the shared directory/,
    '/srv/shared': /is the shared directory/,
    '/srv/shared/slurm': /inside \/srv\/shared/,
    '/install/custom': /inside \/install, which is shared already/,
    '/var/lib/dhcp': /shared already/,
    '/install.xcatha-before': /its own copies/,
  };
  for (const [path, why] of Object.entries(refused)) {
    t.match(extrasProblems({ ...usual, shares: [path] }), [why], path);
  }
  t.match(extrasProblems({ ...usual, shares: ['/etc/slurm', '/etc/slurm/slurm.conf'] }), [/inside \/etc\/slurm/]);
  const shares = ['/etc/slurm', '/etc/slurm/', '/etc/munge/munge.key', '/var/log/xcat', '/srv/shared2', '/installer'];
  t.strictSame(extrasProblems({ ...usual, shares }), []);
});

test("a database server is the site's own only where xCAT does not use it", async (t) => {
  const given = { ...usual, shares: ['/var/lib/mysql'], units: ['mariadb'] };
  t.strictSame(extrasProblems(given), []);
  t.match(extrasProblems({ ...given, database: 'mariadb' }), [/shared already/, /managed by xcatha already/]);
});

test('units of the host, of xcatha and of the cluster are refused', async (t) => {
  const refused = {
    'pacemaker.service': /each host/,
    'sshd:critical': /each host/,
    'xcatha-retry': /each host/,
    rsyslog: /each host/,
    xcatd: /managed by xcatha/,
    'tftpd-hpa': /TFTP/,
    'logrotate.timer': /is a timer unit/,
    'slurmctld:move': /must be the name/,
    '--now': /must be the name/,
    'getty@': /must be the name/,
  };
  for (const [unit, why] of Object.entries(refused)) t.match(extrasProblems({ units: [unit] }), [why], unit);
  t.strictSame(extrasProblems({ units: ['munge', 'slurmctld.service:critical', 'redis@jobs'] }), []);
  const cib = await parseCib(`<cib><configuration><resources>
    <clone id="c"><primitive id="my-munge" class="service" type="munge.service"/></clone>
    <primitive id="xcat-unit-slurmctld" class="systemd" type="slurmctld"/>
  </resources></configuration></cib>`);
  t.match(unitRefusal('munge', 'sqlite', cib), /as the resource my-munge/);
  t.equal(unitRefusal('slurmctld', 'sqlite', cib), undefined);
});

test('a path must be a plain local directory or file', async (t) => {
  const local = { path: '/srv/a', kind: 'directory', real: '/srv/a', mounts: [] } as const;
  t.equal(localPathProblem(local) ?? mountPointProblem(local), undefined);
  t.match(localPathProblem({ ...local, kind: 'absent' }), /does not exist/);
  t.match(localPathProblem({ ...local, kind: 'other' }), /neither/);
  t.match(localPathProblem({ ...local, real: '/etc' }), /leads to \/etc/);
  t.match(localPathProblem({ ...local, remoteType: 'nfs4' }), /network storage/);
  t.match(mountPointProblem({ ...local, mounts: ['/srv/a'] }), /^is a mount point/);
  t.match(mountPointProblem({ ...local, mounts: ['/srv/a/b'] }), /^contains the mount point \/srv\/a\/b/);
});

test('an interrupted run continues only with the same paths and units', async (t) => {
  const essence = (more: object) => optionsKey(readOptions({ ...usual, ...more }));
  t.equal(essence({ shares: ['/srv/a'], units: ['a'] }), `${essence({})} --share /srv/a --unit a`);
});

test('generate writes the paths, and each unit after the group and after the unit before it', async (t) => {
  const given = {
    ...usual,
    templates,
    notOn: 'login',
    shares: ['/srv/a/', '/srv/b'],
    units: ['munge', 'jobs@a:critical', 'munge'],
  };
  const crm = await generate({ ...given, format: 'crm' });
  t.match(crm, /shares="?\/srv\/a,\/srv\/b/);
  t.strictSame(crm.match(/^\w+ xcat-unit-.*?(?= \\|$)/gm), [
    'primitive xcat-unit-munge systemd:munge',
    'order xcat-unit-munge-after-xcat Mandatory: g-xcat:start xcat-unit-munge:start',
    'colocation xcat-unit-munge-with-xcat inf: xcat-unit-munge xcat-vip',
    'primitive xcat-unit-jobs_a systemd:jobs@a',
    'order xcat-unit-jobs_a-after-xcat Mandatory: g-xcat:start xcat-unit-jobs_a:start',
    'order xcat-unit-jobs_a-after-unit Optional: xcat-unit-munge:start xcat-unit-jobs_a:start',
    'colocation xcat-unit-jobs_a-with-xcat inf: xcat-unit-jobs_a xcat-vip',
    'location xcat-unit-munge-not-on-login xcat-unit-munge resource-discovery=never -inf: login',
    'location xcat-unit-jobs_a-not-on-login xcat-unit-jobs_a resource-discovery=never -inf: login',
  ]);
  t.strictSame(crm.match(/critical=\w+/g), ['critical=false', 'critical=true']);
  const ids = (text: string) => [...new Set(text.match(/xcat-unit-\w+-(after|with|not)-[\w-]+/g))].sort();
  for (const format of ['crm', 'pcs', 'cib']) {
    for (const directory of [templates, resolve(sourceTree, 'test/unit/cluster/templates-3e3a6b7')]) {
      t.strictSame(
        ids(await generate({ ...given, format, templates: directory })),
        ids(crm),
        `${format} from ${directory}`,
      );
    }
  }
});
