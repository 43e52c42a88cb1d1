import { createHash } from 'node:crypto';
import { test } from 'tap';
import { encodedRecord } from '../../../../lib/pacemaker/attribute-records';
import { fittedScope, keyedDigests, newKeyPair } from '../../../../lib/readiness/comparison/report';

const digests = (shadow: string) => ({
  synclists: { '/etc/shadow': shadow, '/tmp/guess': shadow },
  plugins: {},
  credentials: {},
});

test('two nodes get the same digests for the same files, and another key gives other digests', async (t) => {
  const [mn1, mn2, reader] = [newKeyPair(), newKeyPair(), newKeyPair()];
  const published = keyedDigests(digests('one'), mn1, mn2.public);
  t.strictSame(keyedDigests(digests('one'), mn2, mn1.public), published);
  t.notSame(keyedDigests(digests('two'), mn2, mn1.public), published);
  for (const { public: key } of [mn1, mn2]) t.notSame(keyedDigests(digests('one'), reader, key), published);
  t.not(
    published.synclists['/tmp/guess'],
    published.synclists['/etc/shadow'],
    'a file with guessed content gets a different digest, so it reveals nothing',
  );
});

test("a report stays below Pacemaker's limit, and counts the sources that it leaves out", async (t) => {
  const nameOf = (at: number) => `/srv/keys/${createHash('sha1').update(String(at)).digest('hex')}`;
  const scopeOf = (length: number) => ({
    sources: Array.from({ length }, (_, at) => nameOf(at)).sort(),
    users: [],
    following: [],
  });
  t.strictSame(fittedScope(scopeOf(500)), scopeOf(500));
  const scope = fittedScope(scopeOf(4000));
  t.equal(scope.sources.length + (scope.omitted ?? 0), 4000);
  const synclists = Object.fromEntries(scope.sources.map((source) => [source, 'digest']));
  const digests = keyedDigests({ synclists, plugins: {}, credentials: {} }, newKeyPair(), newKeyPair().public);
  t.ok(encodedRecord({ scope, digests }).length < 80_000, 'two reports fit into one compressed reply');
});
