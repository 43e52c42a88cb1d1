import { type Test, test } from 'tap';

const lib = '../../../../lib';
const path = '/var/log/xcat';
const context = { units: [], database: 'sqlite', directory: '/shared', shares: [], newShares: [path], records: [] };

const started = {
  'xcat-network': { services: [{ name: 'http', units: ['apache2'] }] },
  'xcat-services': {
    services: [
      { name: 'xcatd', units: ['xcatd'] },
      { name: 'ntp', units: ['chrony'] },
    ],
    idle: ['goconserver'],
  },
};

/** What the plan of --share refuses, and what it stops, on an active node where this process has a file open in the path. */
async function planWith(t: Test, program: string, unit: string | undefined) {
  const replacing = (module: string, members: object) => ({
    [`${lib}/${module}`]: { ...require(`${lib}/${module}`), ...members },
  });
  const mocks = {
    ...replacing('host/programs/writers', {
      findWriters: () => [{ pid: 7, program, unit, place: path, link: 'fd/3' }],
    }),
    ...replacing('resources/services/xcatd/service', {
      xcatdProcesses: () => (program.startsWith('xcatd:') ? [7] : []),
    }),
    ...replacing('resources/services/catalogue', {
      unitsOf: (name) => [name],
      groupUnits: () => ['xcatd', 'goconserver', 'named'],
    }),
    ...replacing('resources/services/started-services', {
      startedState: { resources: () => Object.keys(started), recall: (id) => started[id] },
    }),
    ...replacing('xcat/attached-data', { dataSetOfResource: () => ({ since: 1 }) }),
    ...replacing('ocf/deadline', { waitUntil: async (isOver) => isOver() }),
    ...replacing('pacemaker/access', { queryCib: async () => ({}) }),
    ...replacing('cluster/state/colocated', { registeredUnits: () => [] }),
  };
  const { servicesToPause, shareProblems } = t.mockRequire(`${lib}/features/shares/steps`, mocks);
  const { resources } = await servicesToPause(context, [path]);
  return { isRefused: (await shareProblems(context)).length > 0, resources };
}

const writers: readonly [title: string, program: string, unit: string | undefined, resource?: string][] = [
  ['xcatd in its unit', 'xcatd: Command', 'xcatd', 'xcat-services'],
  ['an xcatd that restartxcatd has started', 'xcatd: Command', undefined, 'xcat-services'],
  ['an xcatd that a cron job has restarted', 'xcatd: Command', 'cron', 'xcat-services'],
  ['a console server that was idle at the start', 'goconserver', 'goconserver', 'xcat-services'],
  ['the web server', 'apache2', 'apache2', 'xcat-network'],
  ['a service that the site has taken out of the cluster', 'named', 'named'],
  ['a service that a stop leaves running', 'chronyd', 'chrony'],
  ["another program with a name like xcatd's", 'xcatd-watch', undefined],
];

for (const [title, program, unit, resource] of writers) {
  test(`the plan of --share ${resource ? `stops ${resource} for` : 'refuses'} ${title}`, async (t) => {
    const expected = { isRefused: resource === undefined, resources: resource ? [resource] : [] };
    t.strictSame(await planWith(t, program, unit), expected);
  });
}
