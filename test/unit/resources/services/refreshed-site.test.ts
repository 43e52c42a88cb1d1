import { beforeEach, test } from 'tap';
import { Deadline } from '../../../../lib/ocf/deadline';
import { noLog } from '../../../../lib/ocf/log';
import { lastSavedSite } from '../../../../lib/resources/saved-state/saved-site';
import { cacheSiteTable, forgetSite, saveRefreshedSite } from '../../../../lib/resources/services/started-services';
import { unknownSite } from '../../../../lib/xcat/client';

const [oldIp, newIp] = ['10.0.0.100', '10.0.0.101'];
const refreshed = { ...unknownSite, master: oldIp, domain: 'edited.example' };

const adoptMaster = (master: string) =>
  cacheSiteTable({ ...unknownSite, master }, { node: 'mn1', deadline: Deadline.in(60_000), log: noLog });

/** Saves the refreshed settings, and returns what was written. `meanwhile` runs during each write. */
async function writes(meanwhile?: () => Promise<unknown>) {
  const written = [];
  const write = async (_name: string, site: unknown) => {
    await meanwhile?.();
    written.push(site);
  };
  await saveRefreshedSite(refreshed, { write } as never);
  return written;
}

beforeEach(forgetSite);

test('a save that began before a change of the address does not bring back the former one', async (t) => {
  await adoptMaster(newIp);
  t.strictSame(await writes(), [{ ...refreshed, master: newIp }]);
});

test('a write that a change of the address has overtaken is repeated', async (t) => {
  await adoptMaster(oldIp);
  const written = await writes(() => adoptMaster(newIp));
  t.strictSame(written.at(-1), { ...refreshed, master: newIp });
  t.equal(lastSavedSite().master, newIp);
});

test('without a change of the address, the settings are written once and as given', async (t) => {
  t.strictSame(await writes(), [refreshed], 'nothing is cached');
  await adoptMaster(oldIp);
  t.strictSame(await writes(), [refreshed]);
});
