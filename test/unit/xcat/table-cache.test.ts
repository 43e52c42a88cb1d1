import { type Test, test } from 'tap';
import { Deadline } from '../../../lib/ocf/deadline';
import * as client from '../../../lib/xcat/client';

const lib = '../../../lib';
const site = 'site\n#key,value\n"master","10.88.0.100"\0';
const hosts = 'hosts\n#node,ip,disable\n"cn1","10.88.0.11","1"\0';
const limit = () => Deadline.in(60_000);

/** The database's program prints `stored`. xcatd gives a row that names it, except for the site table, and fails for `failing`. */
function cacheWith(t: Test, stored: string | Error, failing?: string) {
  const calls: string[] = [];
  const { tableCache } = t.mockRequire(`${lib}/xcat/table-cache`, {
    [`${lib}/xcat/client`]: {
      ...client,
      async readTable(table: string) {
        calls.push(`xcatd: ${table}`);
        if (table === failing) throw new Error('xcatd has not answered');
        return table === 'site' ? [{ key: 'master', value: '10.88.0.100' }] : [{ from: 'xcatd' }];
      },
      async runXcat(_program: string, args: string[]) {
        calls.push(`database: ${args.slice(4).join(' ')}`);
        if (stored instanceof Error) throw stored;
        return { stdout: stored };
      },
    },
  });
  const readTables = tableCache();
  return { calls, read: (...names: string[]) => readTables(names, limit) };
}

test('xcatd is asked only for the site table, and no table is read twice', async (t) => {
  const { calls, read } = cacheWith(t, `${site}${hosts}ipmi\n#node,bmc\0`);
  t.strictSame(await read('hosts', 'ipmi'), { hosts: [{ node: 'cn1', ip: '10.88.0.11', disable: '1' }], ipmi: [] });
  await read('site', 'ipmi');
  t.strictSame(calls, ['xcatd: site', 'database: site hosts ipmi']);
});

test('nothing is read if xcatd fails, and the next call asks it again', async (t) => {
  const { calls, read } = cacheWith(t, site + hosts, 'site');
  await t.rejects(read('hosts'), /xcatd has not answered/);
  await t.rejects(read('hosts'), /xcatd has not answered/);
  t.strictSame(calls, ['xcatd: site', 'xcatd: site']);
});

test('xcatd is asked for a table that the database has not given whole', async (t) => {
  const cases = {
    missing: site,
    'cut off': site + hosts.slice(0, -1),
    'of another database': site.replace('10.88.0.100', '10.88.0.1') + hosts,
    'without a connection': '',
    'after an error': new Error('the shared storage hangs'),
  };
  for (const [name, stored] of Object.entries(cases)) {
    t.strictSame(await cacheWith(t, stored).read('hosts'), { hosts: [{ from: 'xcatd' }] }, name);
    await t.rejects(cacheWith(t, stored, 'hosts').read('hosts'), /xcatd has not answered/, name);
  }
});

test('callers that overlap do not read a table twice', async (t) => {
  const { calls, read } = cacheWith(t, site + hosts);
  await Promise.all([read('hosts'), read('hosts')]);
  t.strictSame(calls, ['xcatd: site', 'database: site hosts']);
});
