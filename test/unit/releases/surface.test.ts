import { test } from 'tap';
import { recordOf, releases } from './recorded';
import { publicSurface } from './surface';

/** Failures that cannot happen any more. Their ids must not be given another meaning. */
const retired = [
  // The agent now sets the second of two local copies aside by itself.
  'exit-reason path-twice',
];

test('every name that a release has published is still there', async (t) => {
  const surface = await publicSurface();
  // A key that was null in the recording may have any type.
  const today = new Set([...surface, ...surface.map((line) => line.replace(/^(json .*) \w+$/, '$1'))]);
  t.ok(releases.length >= 3);
  for (const release of releases) {
    const published = recordOf(release, 'surface.txt').trimEnd().split('\n');
    t.strictSame(
      published.filter((line) => !today.has(line) && !retired.includes(line)),
      [],
      `missing from ${release}`,
    );
  }
  t.strictSame(
    retired.filter((line) => today.has(line)),
    [],
    'no retired id is reused',
  );
});
