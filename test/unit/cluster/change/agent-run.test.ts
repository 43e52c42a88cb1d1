import { test } from 'tap';
import { parseExitReason } from '../../../../lib/cluster/change/agent-run';

test("the last exit reason in an agent's output is used", async (t) => {
  t.equal(parseExitReason('log\nocf-exit-reason:[a] first\nocf-exit-reason:[b] second\n'), '[b] second');
  t.equal(parseExitReason('something else'), undefined);
});
