import { test } from 'tap';
import { blankPair, rejoin, setUpReplicated } from './drbd-pair';
import { replaceHost } from './replacement';

test('a pair on DRBD recovers from the loss of each host in turn', async (t) => {
  const site = await blankPair(t, 'drbd-replacement', { dataDiskMb: 256 });
  const first = await setUpReplicated(site);
  const second = site.other(first);

  await t.test('a host is replaced by one with the same name', async (t) => {
    await replaceHost(t, site, first);
    await rejoin(site, first);
  });
  await t.test('the other host is replaced by one with another name and address', (t) =>
    replaceHost(t, site, second, true),
  );
});
