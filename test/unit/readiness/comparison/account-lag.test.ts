import { test } from 'tap';
import { findingText } from '../../../../lib/findings/finding';
import { judgeAccountLag } from '../../../../lib/readiness/comparison/account-lag';
import { nextVersions } from '../../../../lib/resources/host-files/accounts/versions';

const saved = { current: 'third', replaced: [{ version: 'second', until: 1000 }] };

function said(mergedAccounts: object | undefined, now: number, versions = saved) {
  const { remarks, findings } = judgeAccountLag(versions, [['mn2', { mergedAccounts }]], now);
  return { remark: remarks.get('mn2'), warning: findings.map(findingText).join() || undefined };
}

test('a lag is a remark for a minute, and then a warning with its cause', async (t) => {
  t.strictSame(said({ version: 'third' }, 1001), { remark: undefined, warning: undefined });
  t.strictSame(said({ version: 'second' }, 1059), {
    remark: 'it has yet to merge the latest accounts',
    warning: undefined,
  });
  t.match(
    said({ version: 'second' }, 1060).warning,
    /^mn2 has not merged the latest accounts, so access that you have revoked/,
  );
  t.match(said({ version: 'second', error: 'disk full' }, 1060).warning, 'disk full');
});

test('further changes do not extend the time of a host that lags, nor does a clock that is set back', async (t) => {
  t.ok(said({ version: 'first' }, 1001).warning);
  t.ok(said({}, 1001).warning);
  t.ok(said({ version: 'second' }, 1).warning);
});

test('after a takeover, a host has a minute whatever it has merged', async (t) => {
  const accounts = (stamp: string) => ({ entries: [{ name: 'user:ann', stamp }], unsettled: [] });
  const first = nextVersions(undefined, accounts('a'));
  t.equal(nextVersions(first, accounts('a')), first);
  const second = nextVersions(first, accounts('b'));
  const [{ until }] = first.replaced;
  t.notOk(said({}, until + 59, second).warning);
  t.ok(said({}, until + 60, second).warning);
});

test('what is revoked only on the passive host is a warning, and the last release is a remark', async (t) => {
  t.match(
    said({ version: 'third', revoked: 'user:erin' }, 0).warning,
    /only on mn2, and open on the active node: user:erin/,
  );
  t.match(said(undefined, 5000), { remark: 'only at a takeover', warning: undefined });
});
