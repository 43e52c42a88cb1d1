import { test } from 'tap';
import { durationMs } from '../../../lib/ocf/duration';

test('durations are read in every notation of Pacemaker', async (t) => {
  const times: readonly (readonly [string, number | undefined])[] = [
    ['20s', 20_000],
    ['20', 20_000],
    ['1min', 60_000],
    ['2h', 7_200_000],
    ['500ms', 500],
    [' 30 sec ', 30_000],
    ['PT1M30S', 90_000],
    ['PT', undefined],
    ['1constructor', undefined],
    ['soon', undefined],
    ['', undefined],
  ];
  for (const [text, ms] of times) t.equal(durationMs(text), ms, text);
});
