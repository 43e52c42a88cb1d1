import { test } from 'tap';
import { siteChoices } from '../campaign/campaign';
import { network } from '../lab/network';
import { waitForPing } from './support/quick-start-steps';
import { Site } from './support/site';

// Cases in which Pacemaker's own records are wrong and stay wrong. They run on Pacemaker 3, which has all of them.

let site: Site;

test('a pair is set up with --ping', async (t) => {
  const words = ['--ping', network.outside];
  site = await Site.fresh('records', (line) => t.comment(line), { ...siteChoices, profile: 'debian13', words });
  for (const node of ['mn1', 'mn2']) await site.setUp(node);
  await site.waitActive();
});

test('a passive node with a fail count but no failed action in its history still takes over', async (t) => {
  const here = await site.waitActive();
  const there = site.other(here);
  // The state that a failed start leaves after the controller has restarted.
  const left = { 'last-failure': String(Math.floor(Date.now() / 1000)), 'fail-count': 'INFINITY' };
  for (const [name, value] of Object.entries(left)) {
    await there.run(['attrd_updater', '--name', `${name}-xcat-vip#start_0`, '--update', value]);
  }
  await here.cutNetwork();
  await t.resolves(site.waitActive(there.name, 240_000));
  await here.restoreNetwork();
  await here.run(['crm_resource', '--cleanup']);
});

test('a failover completes although the first result of a monitor is "degraded"', async (t) => {
  const here = await site.waitActive();
  const there = site.other(here);
  await waitForPing(there);
  await there.writeFile('/etc/apache2/apache2.conf', 'mistyped\n');
  // A monitor that cannot publish its reason returns 190 at once, as those of earlier releases always do.
  const refusing = '#!/bin/sh\ncase "$*" in *xcatha-degraded-*) exit 1 ;; esac\nexec /usr/sbin/attrd_updater "$@"\n';
  await there.writeFile('/usr/local/sbin/attrd_updater', refusing, 0o755);
  const { code, stderr } = await there.exec(['timeout', '--signal=KILL', '240', 'xcatha-failover', '--activate'], {
    timeoutMs: 250_000,
  });
  t.equal(code, 0, stderr);
  t.equal((await site.waitActive()).name, there.name);
});

test('the lab is taken down', () => site.lab.down());
