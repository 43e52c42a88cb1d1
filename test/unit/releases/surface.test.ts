import { test } from 'tap';
import { lastRecorded, recordOf } from './recorded';
import { publicSurface } from './surface';

/** Failures that cannot happen any more. Their ids must not be given another meaning. */
const retired = [
  // The agent now sets the second of two local copies aside by itself.
  'exit-reason path-twice',
];

test("every name that the last release's documentation promises is still there", async (t) => {
  const surface = await publicSurface();
  // A key that was null in the recording may have any type.
  const today = new Set([...surface, ...surface.map((line) => line.replace(/^(json .*) \w+$/, '$1'))]);
  const promised = recordOf(lastRecorded, 'surface.txt').trimEnd().split('\n');
  t.ok(promised.length > 900);
  t.strictSame(
    promised.filter((line) => !today.has(line) && !retired.includes(line)),
    [],
    `missing from ${lastRecorded}`,
  );
  t.strictSame(
    retired.filter((line) => today.has(line)),
    [],
    'no retired id is reused',
  );
});
