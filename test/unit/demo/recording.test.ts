import { test } from 'tap';
import { parseStringPromise } from 'xml2js';
import { recording } from '../../demo/recording';

test('the demo animation shows every line in order, without long pauses', async (t) => {
  const printed = Array.from({ length: 40 }, (_, index) => ({ at: index * 10, text: `line ${index} <&>` }));
  const { svg } = await parseStringPromise(recording(printed));
  const [group] = svg.svg[0].g;
  t.equal(group.text.length, 40);
  t.match(group.text[7]._, 'line 7 <&>');
  const hidden = group.text.map((line: { set: { $: { dur: string } }[] }) =>
    Number.parseFloat(line.set[0]?.$.dur ?? ''),
  );
  t.same(
    hidden,
    hidden.toSorted((one: number, other: number) => one - other),
  );
  t.ok(hidden.at(-1) < 60, `the last one after ${hidden.at(-1)} s`);
  const { keyTimes, values } = group.animateTransform[0].$;
  t.equal(keyTimes.split(';').length, values.split(';').length);
  t.equal(
    values.split(';').at(-1),
    group.$.transform.slice('translate('.length, -1),
    'the last frame matches the static image',
  );
});
