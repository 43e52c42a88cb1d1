import { test } from 'tap';
import { requestedDevices } from '../../../../lib/cluster/fencing/request';
import type { CheckFacts } from '../../../../lib/commands/check/inspect';
import { exportsFinding } from '../../../../lib/inspection/rules/services';
import { storage } from '../../commands/check/defects/edits';
import { checked, goodFacts, passiveFacts } from '../../commands/check/samples';

// The set-up and `check` apply the same rules.

const resultOf = (id: string, facts: CheckFacts) => checked(facts).find((one) => one.id === id);

test('--sbd needs no disk where the cluster has diskless SBD', async (t) => {
  t.same(requestedDevices({ sbd: true }, true), []);
  t.throws(() => requestedDevices({ sbd: true }, false), /--sbd: /);
});

test('a path outside the shared data gets only a note if it is on network storage', async (t) => {
  const outside = { known: [{ namedBy: 'the site table', path: '/net/install', isRemote: true }] };
  t.match(resultOf('data-outside', await goodFacts({ outside })), { state: 'ok', advice: /other node/ });
});

test('exports need an fsid unless the file system has a UUID', async (t) => {
  t.match(exportsFinding(['/install'], 'gpfs'), { severity: 'warning', evidence: /exports\.d: \/install$/ });
  t.equal(exportsFinding(['/install'], 'xfs'), undefined);
});

test('check reports a shared directory that is a link, with bind mounts', async (t) => {
  const good = await goodFacts();
  const linked = { ...good, ...storage({ real: '/mnt/xcat' })(good) };
  const attached = (attach: 'bind' | 'symlink') => ({
    ...linked,
    settings: good.settings && { ...good.settings, attach },
  });
  t.match(resultOf('storage-answers', attached('bind')), { state: 'problem', evidence: /symbolic link/ });
  t.match(resultOf('storage-answers', attached('symlink')), { state: 'ok' });
});

test('check reports a conflicting resource or an opt-in cluster that prevents the registration', async (t) => {
  const replaced = (by: string) => (text: string) => text.replace(/<group id="g-xcat".*<\/group>/s, by);
  const rival = replaced('<primitive id="old" class="systemd" type="xcatd"/>');
  const optIn = (text: string) =>
    replaced('')(text).replace('name="dc-deadtime" value="2s"', 'name="symmetric-cluster" value="false"');
  t.match(resultOf('cluster-conflicts', await passiveFacts({}, { cib: rival })), {
    state: 'problem',
    advice: /crm resource stop old/,
  });
  t.match(resultOf('cluster-conflicts', await passiveFacts({}, { cib: optIn })), {
    state: 'problem',
    evidence: /opt-in/,
  });
});

test('check recommends --tune-cluster for unset properties, without a warning', async (t) => {
  const tuning = async (from: string, to: string) =>
    resultOf('cluster-tuning', await goodFacts({}, { cib: (text) => text.replaceAll(from, to) }));
  t.match(await tuning('load-threshold', 'other'), {
    state: 'ok',
    evidence: /^not set: load-threshold$/,
    advice: /--tune-cluster/,
  });
  t.equal((await tuning('stonith-max-attempts', 'fencing-max-attempts'))?.advice, '');
});
