import { test } from 'tap';
import { keyedDigests, newKeyPair } from '../../../../lib/readiness/comparison/report';

const digests = (shadow: string) => ({
  synclists: { '/etc/shadow': shadow, '/tmp/guess': shadow },
  plugins: {},
  credentials: {},
});

test('two nodes get the same keyed digests for the same files, and nobody else does', async (t) => {
  const [mn1, mn2, reader] = [newKeyPair(), newKeyPair(), newKeyPair()];
  const published = keyedDigests(digests('one'), mn1, mn2.public);
  t.strictSame(keyedDigests(digests('one'), mn2, mn1.public), published);
  t.notSame(keyedDigests(digests('two'), mn2, mn1.public), published);
  for (const { public: key } of [mn1, mn2]) t.notSame(keyedDigests(digests('one'), reader, key), published);
  t.not(published.synclists['/tmp/guess'], published.synclists['/etc/shadow'], 'a file with a guess shows nothing');
});
