import { test } from 'tap';
import { canonicalCommandLine, readOptions } from '../../../../lib/commands/setup/read-options';
import { localPathProblem, mountPointProblem, sharesFeature } from '../../../../lib/features/shares/options';
import { unitsFeature } from '../../../../lib/features/units/options';
import type { Options } from '../../../../lib/options';

const usual = { directory: '/srv/shared', nic: 'eth0', ip: '10.0.0.100' };

const extrasProblems = (options: Options) =>
  [sharesFeature, unitsFeature].flatMap((one) => one.optionProblems(options));

test('paths that would break a host or overlap with shared data are refused by name', async (t) => {
  const refused = {
    '/': /root directory/,
    'var/spool': /absolute/,
    '/srv/../etc': /plain path/,
    '/etc': /contains \/etc\/passwd/,
    '/etc/shadow': /specific to each host/,
    '/var/lib/pacemaker/': /specific to each host/,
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

test('a database server may be given to --share and --unit only if xCAT does not use it', async (t) => {
  const given = { ...usual, shares: ['/var/lib/mysql'], units: ['mariadb'] };
  t.strictSame(extrasProblems(given), []);
  t.match(extrasProblems({ ...given, database: 'mariadb' }), [/shared already/, /managed by xcatha already/]);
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
  const keyOf = (more: object) => canonicalCommandLine(readOptions({ ...usual, ...more }));
  t.equal(keyOf({ shares: ['/srv/a'], units: ['a'] }), `${keyOf({})} --share /srv/a --unit a`);
});
