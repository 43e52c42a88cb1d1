import { test } from 'tap';
import { remedyText } from '../../../../lib/findings/remedy';
import { synclistFinding } from '../../../../lib/readiness/comparison/file-findings';
import { makePair } from '../../../../lib/readiness/comparison/pair';
import { scanHost } from '../../../../lib/readiness/comparison/scan';
import { key, minute, onHost } from './hosts';

const corosync = 'nodelist {\nnode {\nname: mn1\n}\nnode {\nname: mn2\n}\n}\n';
const tables = { sources: ['/srv/a'], named: [], users: [], networks: [], connected: [] };
const scope = { shared: [], following: [], setUpAt: 0, tables };
const offersSync = /run xcatha-setup sync;/;

/** The advice for a file that has these texts, and whose package has these versions. */
async function advice(t, texts: string[], versions = ['1', '1'], ofFirst = {}): Promise<string> {
  const list = (at: number) => {
    const node = `mn${at + 1}`;
    const rpm = () => `installed httpd ${versions[at]}\n /srv/a\n`;
    const files = { '/etc/corosync/corosync.conf': corosync, '/usr/bin/rpm': '', '/srv/a': texts[at] };
    const scan = () => scanHost({ isActive: at === 0, scope }, key, {}, minute());
    return onHost(t, node, { files, programs: { rpm } }, async () => ({ ...(await scan()).listing, node }));
  };
  return remedyText(synclistFinding(makePair({ ...(await list(0)), ...ofFirst }, await list(1), 'mn1')).remedy);
}

test('sync is not offered for a file that names a host, unless the file moves', async (t) => {
  for (const text of ['ListenAddress 10.0.0.1:22', 'peer MN2.cluster', 'ServerName mn1-ib']) {
    const found = await advice(t, [text, '']);
    t.match(found, 'edit it on each host', text);
    t.notMatch(found, offersSync);
  }
  t.match(await advice(t, ['server 10.0.0.10 110.0.0.1 127.0.0.1 mn10 column1', '']), offersSync, 'similar names');
  const saved = (file: object) => ({ savedFiles: { files: { '/srv/a': file } } });
  t.match(await advice(t, ['SlurmctldHost=mn1', ''], undefined, saved({})), offersSync);
  t.notMatch(await advice(t, ['SlurmctldHost=mn1', ''], undefined, saved({ stays: true })), offersSync);
});

test('for a packaged file, the advice is to install the same version, or to sync it if the versions are equal', async (t) => {
  const found = await advice(t, ['one', 'two'], ['1', '2']);
  t.match(found, 'install the same version of httpd on all nodes: mn1 has 1, and mn2 has 2');
  t.notMatch(found, offersSync);
  t.match(await advice(t, ['one', 'two'], ['2', '2']), offersSync);
});
