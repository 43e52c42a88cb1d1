import { test } from 'tap';
import { addHeading, identity, mergeFindings, warning, withoutRepeats } from '../../../lib/findings/finding';

const offline = warning('mn1 is not online', 'switch it on');
const standby = warning('mn3 is in standby', 'end that');

test('a finding counts as reported under any heading, and as a part of another', async (t) => {
  const headed = addHeading('it cannot fail over', offline);
  for (const reported of [offline, headed, addHeading('note', mergeFindings(headed, standby))])
    t.strictSame(withoutRepeats([offline], [reported]), []);
});

test('a finding is not taken for another whose sentence contains its own', async (t) => {
  t.strictSame(withoutRepeats([offline], [warning('xmn1 is not online', 'switch it on')]), [offline]);
});

test('findings with the same id and subject are one, however they are worded', async (t) => {
  const about = (subject: string, evidence: string) => ({ evidence, identity: identity('group-constraints', subject) });
  const findings = [
    about('ban-mn1', 'mn1 is banned'),
    about('ban-mn1', 'it bans mn1'),
    about('ban-mn10', 'it bans mn10'),
  ];
  t.strictSame(withoutRepeats(findings), [findings[0], findings[2]]);
});

test('a merged finding stays while one of its parts is new', async (t) => {
  const both = mergeFindings(offline, standby);
  t.strictSame(withoutRepeats([both], [offline]), [both]);
  t.strictSame(withoutRepeats([both], [offline, standby]), []);
});
