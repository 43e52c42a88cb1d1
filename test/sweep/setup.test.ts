import { type Test, test } from 'tap';
import { invocations } from '../cluster/support/replacement-steps';
import { Site } from '../cluster/support/site';
import { FirstNode, limit, type SweepTarget } from './ground';
import { resultLine, summary } from './report';
import { RestoringNode } from './restoring-node';
import { SecondNode, staysOnFirst } from './second-node';
import { type Recovery, SetupSweep } from './setup-sweep';
import type { Extent } from './strikes';
import type { Result } from './sweep';

// The sweep of the set-up in minutes: a few points, spread over its whole length. The whole of it is `make sweep FULL=1 AGENT=setup`.

const some: Extent = { points: 'each', atMost: 2, restartEvery: 1 };
const at = (also: RegExp): Extent => ({ ...some, atMost: 0, also });
const halfWay = at(
  new RegExp(
    [
      // The first copy goes on without the set-up.
      /process killed right after .*, rsync --info\S+ \S+ --delete .* \/install\/ /,
      // xcatd is stopped, and xcatha's TFTP server has its port.
      /process killed right after .*, systemctl start .*xcatha-tftp/,
      // All data is in its place, without a manifest yet.
      / before .* rmdir \S+\/incoming$/,
      // An agent is still attaching the paths after the set-up has died.
      /process killed right after .*, xcat-shareddata start$/,
    ]
      .map(({ source }) => source)
      .join('|'),
  ),
);
/** The node's ban is lifted, but the journal has not recorded that. */
const justRegistered = at(/process killed right after .*, cibadmin --patch/);
/** The files of the backup are in place, and the run's own xcatd works on them. */
const afterXcatdStart = at(/process killed right after .*, systemctl start .*xcatd/);

let site: Site;

test('a set-up that is killed anywhere can be run again, or removed', async (t) => {
  site = await Site.fresh('sweep-setup', (line) => t.comment(line), { words: staysOnFirst });
  await site.setStandby(site.lab.node('mn1'), 'on');
  await sweepOn(t, new FirstNode(site), halfWay, 'run again');
});

test('a set-up that is killed after registering the group is not rolled back', async (t) => {
  const node = site.lab.node('mn1');
  await site.setStandby(node, 'off');
  const isRegistered = 'cibadmin --query --scope resources | grep -q g-xcat';
  const script = `"$@" & while kill -0 $! && ! ${isRegistered}; do sleep 0.1; done; kill -9 $!`;
  await node.run(['sh', '-c', script, 'sh', ...site.setupCommand], limit);
  t.match(await node.run(['xcatha-setup', 'rollback', '--yes'], limit), /^nothing to do/);
  await site.waitActive('mn1');
  t.match(await site.setUp('mn1'), /^nothing to do/);
});

test('a killed set-up of the second node can be repeated or removed without restarting the group', async (t) => {
  const started = await invocations(site, site.lab.node('mn1'));
  await sweepOn(t, new SecondNode(site), justRegistered, 'removed');
  t.equal(await invocations(site, site.lab.node('mn1')), started);
});

test('a killed restore can be repeated or rolled back, and the cluster does not start its unfinished data', async (t) => {
  await site.setUp('mn2');
  await sweepOn(t, new RestoringNode(site), afterXcatdStart, 'started');
  await site.lab.down();
});

/** Sweeps a small sample, and then the chosen points. */
async function sweepOn(t: Test, target: SweepTarget, chosen: Extent, after: Recovery): Promise<void> {
  const results: Result[] = [];
  const report = (result: Result) => {
    results.push(result);
    t.strictSame(result.complaints, [], resultLine(result));
  };
  const sweep = new SetupSweep(site, target);
  await sweep.run(['kill'], some, undefined, report);
  const sofar = results.length;
  await sweep.run(['kill'], chosen, after, report);
  t.ok(results.length > sofar, 'the chosen points are there');
  for (const line of summary(results)) t.comment(line);
  // Slow services are polled, so the number of calls varies between runs.
  const hit = results.filter(({ reached }) => reached).length;
  t.ok(hit >= results.length - 2, `${hit} of ${results.length} points were hit`);
}
