import { test } from 'tap';
import { findingText, itemList, mergeFindings, warning } from '../../../lib/findings/finding';
import { render } from '../../../lib/findings/render';

/** Publishes and reads verdicts by way of JSON, as the node attribute does. */
function exchange(t, key = Buffer.alloc(32, 1)) {
  const stored = new Map<string, { reasons: unknown[] }>();
  const { publishVerdict, readVerdicts } = t.mockRequire('../../../lib/readiness/messages', {
    '../../../lib/pacemaker/attribute-records': {
      keyFromCorosync: () => key ?? undefined,
      publishRecord: async (_attribute, record) => stored.set('mn2', JSON.parse(JSON.stringify(record))),
      readRecords: async (_attribute, shape) => new Map([...stored].filter(([, one]) => shape(one) === undefined)),
    },
  });
  return { stored, publishVerdict, read: async () => (await readVerdicts()).get('mn2').reasons };
}

const verdict = { boot: 'b', uptime: 1, at: 1, isCompared: true, stateIds: [], remarks: [], blocked: [] };

test('a published readiness result keeps its advice as steps, and as one line', async (t) => {
  const { stored, publishVerdict, read } = exchange(t);
  const files = warning(itemList('missing', ['/a', '/b']), { host: 'mn1', command: 'cp a b' });
  const reason = { ...mergeFindings(files, warning('x is off', 'start it')), id: 'nodes-files' };
  await publishVerdict({ ...verdict, reasons: [reason] });
  t.hasStrict(stored.get('mn2').reasons[0], {
    id: 'nodes-files',
    evidence: 'missing: /a and /b; x is off',
    remedy: 'on mn1: cp a b; start it',
  });
  const [received] = await read();
  t.strictSame(render(received), render(reason));
  t.equal(findingText(received), findingText(reason));
});

test('a long list is cut before it is published', async (t) => {
  const { publishVerdict, read } = exchange(t);
  const names = Array.from({ length: 10_000 }, (_, at) => `cn${at}`);
  await publishVerdict({ ...verdict, reasons: [warning(itemList('down', names), 'start them')] });
  t.strictSame(render((await read())[0]).slice(-3), ['- cn8', '- 9991 more', '  to do: start them']);
});

test('in a cluster without a key, a verdict has no command to paste, and cannot make the reader fail', async (t) => {
  const { stored, publishVerdict, read } = exchange(t, null);
  await publishVerdict({ ...verdict, reasons: [warning('off', { command: 'start' })] });
  const genuine = stored.get('mn2');
  const forged = warning('off', { command: 'harm' });
  for (const reason of [
    forged,
    { ...forged, parts: [forged] },
    warning('off\n    harm', 'run\n    harm'),
    ...[null, 7, { nothing: 1 }, [{ setLevels: 1 }]].map((remedy) => ({ ...forged, remedy })),
  ]) {
    stored.set('mn2', { ...genuine, reasons: [reason] });
    t.notMatch(render((await read())[0]).join('\n'), /^ *harm/m, JSON.stringify(reason));
  }
});
