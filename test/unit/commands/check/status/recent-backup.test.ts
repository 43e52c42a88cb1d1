import { test } from 'tap';
import { propertySetXml } from '../../../../../lib/cluster/property-set';
import { statusCode } from '../../../../../lib/commands/check/status/report';
import { printedCommands } from '../../../printed';
import { clusterOf, goodFacts } from '../samples';
import { statusOf, statusText } from './support';

const now = new Date();
const daysAgo = (days: number) => new Date(now.getTime() - days * 86_400_000);
const backupOn = (node: string, days: number) => ({ created: daysAgo(days).toISOString(), node, path: '/b' });
const evidence = 'no host that is online has a backup of the last two days';

/** mn2 is active. `earlier` is the cluster's record of mn2's newest backup. */
async function factsOf({ isOn = true, setUpDays = 30, isMn1Online = true, earlier = 'none' }) {
  const xml = propertySetXml('xcatha-backup', { 'on-mn2': earlier });
  const cluster = await clusterOf({ cib: (text) => text.replace('</crm_config>', `${xml}$&`) });
  const nodes = cluster.situation.nodes.map((node) => ({ ...node, online: isMn1Online || node.name !== 'mn1' }));
  return {
    ...(await goodFacts()),
    cluster: { known: { ...cluster, situation: { ...cluster.situation, nodes } } },
    localSet: 's',
    backupDuty: { known: { isOn, setUpAt: daysAgo(setUpDays), now } },
  };
}

async function isReported(pair: object, last = undefined): Promise<boolean> {
  return statusOf(await factsOf(pair), last).notes.some((note) => note.evidence === evidence);
}

test('status exits with 1 if the newest backup is more than two days old', async (t) => {
  const facts = await factsOf({});
  t.equal(statusCode(statusOf(facts, backupOn('mn1', 1.9))), 0);
  const report = statusOf(facts, backupOn('mn1', 2.1));
  t.equal(statusCode(report), 1);
  t.strictSame(report.notes.flatMap(printedCommands), ['xcatha-setup backup /var/backups/xcat']);
});

test('the backup of a host that is offline does not count', async (t) => {
  const last = backupOn('mn1', 0);
  const withEarlier = (set: string, days: number) => ({
    isMn1Online: false,
    earlier: `${set},${daysAgo(days).toISOString()}`,
  });
  t.equal(await isReported({ isMn1Online: false }, last), true);
  t.equal(await isReported(withEarlier('s', 1), last), false, 'the other host has one of yesterday');
  t.equal(await isReported(withEarlier('s', 3), last), true);
  t.equal(await isReported(withEarlier('other', 1), last), true, 'of another data set');
  t.match(statusText(await factsOf({ isMn1Online: false }), last), /\/b on mn1, [^;]* old; that host is not online/);
  t.notMatch(statusText(await factsOf({}), last), 'not online');
});

test('a pair needs no backup while it is new, or if backups are turned off', async (t) => {
  t.equal(await isReported({}), true);
  t.equal(await isReported({ setUpDays: 1 }), false);
  t.equal(await isReported({ isOn: false }, backupOn('mn1', 9)), false);
});
