import { type Test, test } from 'tap';
import { Deadline } from '../../../lib/ocf/deadline';
import { sealedRecord } from '../../../lib/pacemaker/attribute-records';
import { knownHosts } from '../../../lib/readiness/description';
import { record } from '../commands/check/samples';

const lib = '../../../lib';
const address = (nic: string, ip: string) => ({ nic, ip, prefix: 24 });
const few = { users: { root: 0, www: 33 }, groups: { root: 0 } };

/** Describes the passive node mn1. `ofActive` are the users that mn2 has described, and `owners` the UIDs that own shared files. */
async function described(t: Test, { accounts = few, database = 'sqlite', ofActive = {}, owners = [] } = {}) {
  const asked: string[] = [];
  const cluster = async () => asked.push('cluster') && { known: { situation: { activeNode: 'mn2' } } };
  const active = { databaseVersion: '16', accounts: { users: ofActive, groups: {} } };
  const { describeHost } = t.mockRequire(`${lib}/readiness/description`, {
    [`${lib}/host/accounts`]: { localAccounts: () => accounts },
    [`${lib}/host/network/addresses`]: {
      nicAddresses: async () => [
        address('eth0', '10.88.0.1'),
        address('eth0', '10.88.0.100'),
        address('eth1', '10.89.0.1'),
      ],
    },
    [`${lib}/host/network/interfaces`]: { linkState: (nic: string) => (nic === 'eth1' ? 'down' : 'up') },
    [`${lib}/inspection/facts/settings`]: { configuredSettings: () => ({ database }) },
    [`${lib}/inspection/facts/versions`]: {
      localVersions: async (_database, _deadline, expected) => ({ xcatVersion: '2.19.0', databaseVersion: expected }),
    },
    [`${lib}/inspection/queries`]: {
      factQueries: () => ({
        cluster,
        storage: async () => ({ known: { records: [record('mn2', { databaseVersion: '13' })] } }),
      }),
    },
    [`${lib}/pacemaker/attribute-records`]: { readRecords: async () => new Map([['mn2', active]]) },
    [`${lib}/readiness/requirements`]: { readRequirements: async () => ({ owners: { users: owners, groups: [] } }) },
    [`${lib}/resources/database/postgresql/server`]: { usesDebianClusters: () => false },
    [`${lib}/resources/vip/state`]: { virtualAddressesHere: () => [address('eth0', '10.88.0.100')] },
  });
  return { description: await describeHost(Deadline.in(60_000)), asked };
}

test('a host describes its accounts and its own addresses without asking the cluster', async (t) => {
  const { description, asked } = await described(t);
  t.strictSame(description.accounts, few);
  t.strictSame(description.addresses, [address('eth0', '10.88.0.1'), address('eth1', '10.89.0.1')]);
  t.strictSame(description.linksDown, ['eth1']);
  t.strictSame(asked, []);
});

test('with 10,000 accounts a description is small, and still has those that bear on the owners of shared files', async (t) => {
  const many = Object.fromEntries(Array.from({ length: 10_000 }, (_, at) => [`user${at}`, 1000 + at]));
  const accounts = { users: many, groups: many };
  const { description } = await described(t, { accounts, owners: [9000, 20_000], ofActive: { user7000: 20_000 } });
  t.has(description.accounts.users, { user8000: 9000, user7000: 8000 });
  t.ok(sealedRecord('xcatha-description', description).length < 8000);
});

test('a passive host looks for the PostgreSQL that the active node has now, not for that of its record', async (t) => {
  t.equal((await described(t, { database: 'postgresql' })).description.databaseVersion, '16');
});

test('a record stands in only for a host that has no description, and always gives the time of its join', async (t) => {
  const records = [record('mn1', { joined: 5, databaseVersion: '13' }), record('mn2')];
  const hosts = knownHosts(['mn1', 'mn2', 'mn3'], new Map([['mn1', { xcatVersion: '2.20.0' }]]), records);
  t.strictSame(hosts, [
    { node: 'mn1', xcatVersion: '2.20.0', joined: 5, isRecorded: false },
    { ...records[1], joined: undefined, isRecorded: true },
  ]);
});
