import { test } from 'tap';
import { requireTargetNodes } from '../../../../lib/commands/failover/failover-state';
import { examineCluster } from '../../../../lib/commands/setup/cluster-preflight';
import { clusterChecks, pacemakerReleaseFinding } from '../../../../lib/inspection/rules/cluster';
import { Deadline } from '../../../../lib/ocf/deadline';
import { cib } from '../../cluster/sources';
import { clusterOf } from '../../commands/check/samples';
import { options } from '../../commands/setup/samples';

test('Pacemaker before 2.0.5 is refused, and before 2.1.0 gets a warning', async (t) => {
  for (const release of ['1.1.23-1.el7_9.1', '2.0.1', '2.0.4-6.el8_3.2-2deceaa3ae']) {
    t.match(
      pacemakerReleaseFinding(release, undefined),
      { severity: 'problem', evidence: /older than 2\.0\.5/ },
      release,
    );
  }
  for (const release of ['2.0.5', '2.0.5+20201202.ba59be712-150300.4.21.1', '2.0.10']) {
    t.match(
      pacemakerReleaseFinding(release, release),
      { severity: 'warning', evidence: /older than 2\.1\.0/ },
      release,
    );
  }
  for (const release of ['2.1.0', '2.1.10-1.el9', '3.0.0', '10.0.0', undefined]) {
    t.equal(pacemakerReleaseFinding(release, release), undefined, String(release));
  }
});

test('in a cluster that is being upgraded, the older release counts', async (t) => {
  t.match(pacemakerReleaseFinding('2.1.5', '2.0.3-4b1f869f0f'), {
    severity: 'problem',
    evidence: /DC has Pacemaker 2\.0\.3,/,
  });
  t.match(pacemakerReleaseFinding('2.0.5', '2.0.3'), { severity: 'problem' });
  t.match(pacemakerReleaseFinding('2.0.5', '2.1.5'), {
    severity: 'warning',
    evidence: /^this node has Pacemaker 2\.0\.5,/,
  });
});

/** A running pair whose DC has this release. */
async function pairWith(release: string) {
  const cluster = await clusterOf();
  return { ...cluster, situation: { ...cluster.situation, release } };
}

/** The preflight of the set-up, on a node with the release `here`. */
function examine(here: string, cluster: object) {
  const site = {
    cluster: async () => ({ known: cluster }),
    pacemakerRelease: async () => ({ known: here }),
    corosync: async () => 'nodelist {\nnode {\nname: mn1\n}\nnode {\nname: mn2\n}\n}\nquorum {\ntwo_node: 1\n}\n',
  };
  return examineCluster(site as never, { ...options, fencing: false }, Deadline.in(60_000));
}

test('a first set-up is refused if this node or the DC has Pacemaker before 2.1.0', async (t) => {
  const first = async (here: string, ofDc: string) => examine(here, { ...(await pairWith(ofDc)), cib: await cib() });
  await t.rejects(first('2.0.5', '2.1.5'), {
    message: /this node has Pacemaker 2\.0\.5.*upgrade Pacemaker to 2\.1\.0/,
  });
  await t.rejects(first('2.1.5', '2.0.5-9.el8_4'), { message: /DC has Pacemaker 2\.0\.5/ });
  await t.resolves(first('2.1.0', '2.1.0-8.el8'));
});

test('a pair that already runs on Pacemaker 2.0.5 can be set up again, with a warning', async (t) => {
  const { findings } = await examine('2.0.5', await pairWith('2.0.5'));
  t.match(findings.filter(Boolean), [{ severity: 'warning', evidence: /older than 2\.1\.0/ }]);
});

test('check calls a release a problem exactly if the set-up refuses it', async (t) => {
  const { judge } = clusterChecks.find(({ id }) => id === 'cluster-release');
  const severity = (release: string, cluster: object, localSet?: string) =>
    judge({ pacemakerRelease: { known: release }, cluster, localSet }).severity;
  const pair = await pairWith('2.1.0');
  const empty = { ...pair, cib: await cib() };
  t.equal(severity('2.0.5', { known: empty }), 'problem');
  t.equal(severity('2.0.5', { why: 'not running' }), 'problem');
  t.equal(severity('2.1.0', { known: empty }), 'ok');
  t.equal(severity('2.0.5', { known: pair }), 'warning', 'a node may join a running pair');
  t.equal(severity('2.0.5', { why: 'not running' }, 'set-1'), 'warning');
});

test('a move that Pacemaker 2.0.5 cannot simulate is refused for that reason, and can be forced', async (t) => {
  const move = async (release: string, force = false) => {
    const found = { ...(await pairWith(release)), parameters: {}, leftovers: [], others: [] };
    return requireTargetNodes(found, 'deactivate', { outcomeOn: () => ({ why: 'ENOENT' }) }, force);
  };
  await t.rejects(move('2.0.5'), { message: /Pacemaker 2\.0\.5 cannot tell.*--force/ });
  t.strictSame(await move('2.0.5', true), ['mn1']);
  await t.rejects(move('2.1.5'), { message: /ENOENT.*crm_verify/ });
});
