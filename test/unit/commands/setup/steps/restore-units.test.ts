import { join } from 'node:path';
import { type Test, test } from 'tap';
import type { RemovalContext } from '../../../../../lib/changes/runner/step';
import { removalPlan } from '../../../../../lib/commands/setup/plan';
import { originalUnitStates, restoreUnitsStep } from '../../../../../lib/commands/setup/steps/restore-units';
import { Journal } from '../../../../../lib/journal/journal';
import { machine } from '../../../agents/machine';

/** The set-up's memo for a node that ran xCAT standalone, with named stopped. */
const memo = { enabled: ['xcatd', 'isc-dhcp-server'], running: ['xcatd', 'isc-dhcp-server'], idle: ['named'] };

function removalContext(takesData: boolean): RemovalContext {
  const journal = { pastMemo: (id: string) => (id === 'services' ? memo : undefined), pastMemos: () => [] };
  return { journal, takesData, set: 'set-1', database: 'sqlite' } as unknown as RemovalContext;
}

test("a removal stops none of the management node's services on the node that takes the data", async (t) => {
  t.same(originalUnitStates(removalContext(true)), { ...memo, idle: [] });
  t.same(originalUnitStates(removalContext(false)), memo, 'the other node returns to its earlier state');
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
  t.same(originalUnitStates(context), { enabled: ['named'], running: ['named'], idle: ['ntpd'] });
  const ownXcat = removalPlan.find(({ id }) => id === 'own-xcat');
  t.same(await ownXcat?.check(context), {
    state: 'todo',
    plan: ['restore /etc/xcat/cfgloc and mariadb', 'master=10.88.0.1'],
  });
});

const rule = (command: string) => `/var/log/consoles/*.log {\n  postrotate\n    ${command} || true\n  endscript\n}\n`;
const rotationFile = '/etc/logrotate.d/goconserver';

/** Restores the units of a node on which named and a console server ran before the set-up. `inUse` runs already. */
async function restored(t: Test, before: string, where: 'first' | 'second' | 'keeper', inUse?: string) {
  const units = Object.fromEntries(['named', 'conserver', 'goconserver'].map((unit) => [unit, { processes: [unit] }]));
  const files = { [rotationFile]: rule('kill -HUP `systemctl show -p MainPID goconserver.service | cut -c9-`') };
  const node = machine(t, { units, files });
  if (inUse) node.systemd.systemctl(['start', inUse], '');
  const memos = {
    services: { enabled: ['named', before], running: ['named', before] },
    data: where === 'second' ? undefined : {},
  };
  const journal = { pastMemo: (id: string) => memos[id], pastMemos: () => [] };
  const context = { journal, takesData: where === 'keeper', set: 'set-1', database: 'sqlite' };
  const { warnings } = await restoreUnitsStep.check(context);
  await restoreUnitsStep.run({ context, warn: t.fail });
  const isEnabled = node.systemd.systemctl(['is-enabled', before], '') === 'enabled';
  return { running: node.systemd.running(), isEnabled, warnings, rotation: node.files()[rotationFile] };
}

for (const where of ['first', 'second'] as const)
  for (const unit of ['goconserver', 'conserver'])
    test(`a removal leaves ${unit} off on the ${where} host, if the other one keeps xCAT`, async (t) => {
      const { rotation, ...state } = await restored(t, unit, where);
      const warnings = [`left stopped and disabled, because xCAT stays on another host: ${unit}`];
      t.strictSame(state, { running: ['named'], isEnabled: false, warnings });
      if (unit === 'goconserver') t.equal(rotation, rule('systemctl reload goconserver.service'), 'no signal to PID 0');
    });

test("a removal leaves xcatd off where it would run on the site's old data, unless there is no other", async (t) => {
  for (const [name, data, changes, isStarted] of [
    ['the first host', {}, {}, false],
    ['the first host, without the storage', {}, { withoutStorage: true }, true],
    ['the first host, which keeps xCAT', {}, { takesData: true }, true],
    ['the host that joined', undefined, {}, true],
  ] as const) {
    await t.test(name, async (t) => {
      const node = machine(t, { units: { xcatd: { processes: ['xcatd'] } } });
      const memos = { services: { enabled: ['xcatd'], running: ['xcatd'] }, data };
      const journal = { pastMemo: (id: string) => memos[id], pastMemos: () => [] };
      await restoreUnitsStep.run({ context: { journal, set: 'set-1', database: 'sqlite', ...changes }, warn: t.fail });
      t.equal(node.systemd.running().includes('xcatd'), isStarted);
      t.equal(node.systemd.systemctl(['is-enabled', 'xcatd'], '') === 'enabled', isStarted);
    });
  }
});

test('the host that keeps xCAT gets its console server back', async (t) => {
  const { running, isEnabled, warnings } = await restored(t, 'goconserver', 'keeper');
  t.strictSame([running, isEnabled, warnings], [['named', 'goconserver'], true, []]);
});

test('the host that keeps xCAT does not start the console server that the pair has replaced', async (t) => {
  const { running, isEnabled, warnings } = await restored(t, 'conserver', 'keeper', 'goconserver');
  t.strictSame([running, isEnabled], [['named', 'goconserver'], false]);
  t.match(warnings, [/because xCAT now uses the other console server: conserver$/]);
});
