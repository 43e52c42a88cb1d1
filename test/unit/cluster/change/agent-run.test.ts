import { test } from 'tap';
import { reasonIn } from '../../../../lib/cluster/change/agent-run';

test("the last exit reason in an agent's output is used", async (t) => {
  t.equal(reasonIn('log\nocf-exit-reason:[a] first\nocf-exit-reason:[b] second\n'), '[b] second');
  t.equal(reasonIn('something else'), undefined);
});
