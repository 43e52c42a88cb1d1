import { resolve } from 'node:path';
import { test } from 'tap';
import { generate } from '../../../../lib/commands/cli/generate';
import { unitsFeature, whyUnitIsRefused } from '../../../../lib/features/units/options';
import { setSelfCommand } from '../../../../lib/host/programs/self';
import { parseCib } from '../../../../lib/pacemaker/cib';
import { sourceTree, templates } from '../../cluster/sources';

setSelfCommand([process.execPath, resolve(sourceTree, 'build/js/xcatha.js')]);

const usual = { directory: '/srv/shared', nic: 'eth0', ip: '10.0.0.100' };

test('--unit refuses units that each host needs, or that xcatha or the cluster already manages', async (t) => {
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
  for (const [unit, why] of Object.entries(refused))
    t.match(unitsFeature.optionProblems({ units: [unit] }), [why], unit);
  t.strictSame(unitsFeature.optionProblems({ units: ['munge', 'slurmctld.service:critical', 'redis@jobs'] }), []);
  const cib = await parseCib(`<cib><configuration><resources>
    <clone id="c"><primitive id="my-munge" class="service" type="munge.service"/></clone>
    <primitive id="xcat-unit-slurmctld" class="systemd" type="slurmctld"/>
  </resources></configuration></cib>`);
  t.match(whyUnitIsRefused('munge', 'sqlite', cib), /as the resource my-munge/);
  t.equal(whyUnitIsRefused('slurmctld', 'sqlite', cib), undefined);
});

test('a unit starts after a member that the site has appended to the group', async (t) => {
  const cib = await parseCib(`<cib><configuration><resources>
    <group id="g-xcat"><primitive id="xcat-services"/><primitive id="licences"/></group>
  </resources></configuration></cib>`);
  const [unit] = unitsFeature.resources({ units: [{ name: 'munge', critical: false }] }, cib);
  t.match(unit.constraints[0], { first: 'licences', next: 'xcat-unit-munge' });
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
    'order xcat-unit-munge-after-xcat Mandatory: xcat-services:start xcat-unit-munge:start',
    'colocation xcat-unit-munge-with-xcat inf: xcat-unit-munge xcat-vip',
    'primitive xcat-unit-jobs_a systemd:jobs@a',
    'order xcat-unit-jobs_a-after-xcat Mandatory: xcat-services:start xcat-unit-jobs_a:start',
    'order xcat-unit-jobs_a-after-unit Optional: xcat-unit-munge:start xcat-unit-jobs_a:start',
    'colocation xcat-unit-jobs_a-with-xcat inf: xcat-unit-jobs_a xcat-vip',
    'location xcat-unit-munge-not-on-login xcat-unit-munge resource-discovery=never -inf: login',
    'location xcat-unit-jobs_a-not-on-login xcat-unit-jobs_a resource-discovery=never -inf: login',
  ]);
  t.strictSame(crm.match(/critical=\w+/g), ['critical=false', 'critical=true']);
  const ids = (text: string) => [...new Set(text.match(/xcat-unit-\w+-(after|with|not)-[\w-]+/g))].sort();
  for (const format of ['crm', 'pcs', 'cib']) {
    t.strictSame(ids(await generate({ ...given, format, templates })), ids(crm), format);
  }
});
