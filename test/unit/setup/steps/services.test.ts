import { join } from 'node:path';
import { test } from 'tap';
import { removalPlan } from '../../../../lib/setup/plan';
import { unitsBefore } from '../../../../lib/setup/steps/services';
import { Journal } from '../../../../lib/site/journal';
import type { RemovalContext } from '../../../../lib/steps/step';

/** The set-up's memo for a node that ran xCAT standalone, with named stopped. */
const memo = { enabled: ['xcatd', 'isc-dhcp-server'], running: ['xcatd', 'isc-dhcp-server'], idle: ['named'] };

function removalContext(takesData: boolean): RemovalContext {
  const journal = { pastMemo: (id: string) => (id === 'services' ? memo : undefined), pastMemos: () => [] };
  return { journal, takesData, set: 'set-1', database: 'sqlite' } as unknown as RemovalContext;
}

test("a removal stops none of the management node's services on the node that takes the data", async (t) => {
  t.same(unitsBefore(removalContext(true)), { ...memo, idle: [] });
  t.same(unitsBefore(removalContext(false)), memo, 'the other node returns to its earlier state');
});

/** What a set-up of version 0.1.0 left on the first node, which moved its tables and has not got the data back. */
const written = {
  layout: 1,
  options: {},
  state: 'complete',
  entries: [],
  past: [
    { step: 'xcat', state: 'done', memo: { started: true } },
    {
      step: 'attributes',
      state: 'done',
      memo: {
        database: 'sqlite',
        changed: [{ table: 'site', object: '', attribute: 'master', found: '10.88.0.1', wanted: '10.88.0.100' }],
      },
    },
    {
      step: 'database',
      state: 'done',
      memo: { engine: 'mariadb', from: 'sqlite', server: { unit: 'mariadb', ran: false }, created: true, clients: [] },
    },
    {
      step: 'data',
      state: 'done',
      memo: { directory: '/shared', node: 'mn1', running: ['xcatd', 'named'], moved: [] },
    },
    { step: 'services', state: 'done', memo: { enabled: ['named'], running: [], idle: ['ntpd'], keeps: true } },
  ],
};

test('a removal understands the journal of a set-up by an earlier version', async (t) => {
  const journal = Journal.read(join(t.testdir({ 'journal.json': JSON.stringify(written) }), 'journal.json'));
  const context = { journal, takesData: false, set: 'set-1', database: 'mariadb' } as unknown as RemovalContext;
  t.same(unitsBefore(context), { enabled: ['named'], running: ['named'], idle: ['ntpd'] });
  const ownXcat = removalPlan.find(({ id }) => id === 'own-xcat');
  t.same(await ownXcat?.check(context), {
    state: 'todo',
    plan: ['restore /etc/xcat/cfgloc and mariadb', 'master=10.88.0.1'],
  });
});
