import { type Test, test } from 'tap';

const lib = '../../../../../lib';

/** The titles of the requests among these processes. A process has its position as PID and start time, and may name its parent. */
function titlesAmong(t: Test, processes: readonly (readonly [title: string, parent?: number])[]) {
  const pids = [...processes.keys()];
  const commandLine = (pid: number) => processes[pid][0];
  const { runningRequests } = t.mockRequire(`${lib}/resources/services/xcatd/requests`, {
    [`${lib}/xcat/processes`]: { findXcatProcesses: (matches) => pids.filter((pid) => matches(commandLine(pid))) },
    [`${lib}/host/programs/processes`]: {
      ...require(`${lib}/host/programs/processes`),
      commandLine,
      processStartTime: (pid: number) => pid,
      topLevelPids: (among: number[]) => among.filter((pid) => !among.includes(processes[pid][1])),
    },
  });
  const { count, oldest } = runningRequests();
  return { count, titles: oldest.map(({ title }) => title) };
}

test('an rflash is named once, however many older requests run', async (t) => {
  const older = [1, 2, 3, 4, 5, 6].map((number) => [`xcatd SSL: xdsh to cn${number}`] as const);
  const flash = 'xcatd SSL: rflash to cn1';
  t.strictSame(titlesAmong(t, [...older, [flash], [`${flash}: ipmi instance`, 6], ['cn1: rflash child process', 7]]), {
    count: 7,
    titles: ['rflash to cn1', 'xdsh to cn1', 'xdsh to cn2', 'xdsh to cn3', 'xdsh to cn4'],
  });
});

test("the monitors' own queries are no requests", async (t) => {
  const queries = ['lsxcatd', 'lsdef', 'tabdump'].map((name) => [`xcatd SSL: ${name} for root@localhost`] as const);
  t.equal(titlesAmong(t, queries).count, 0);
});

for (const [title, count] of [
  ['packimage for root@localhost: packimage instance', 1],
  ['getmacs to cn1 for root@localhost', 1],
  ['lsandclean for root@localhost', 1],
  ['nodeset to lsdef for admin@desk', 1],
  ['copycds', 1],
  ['nodestat to all for nagios@monitor: nodestat instance', 0],
  ['getipmicons to cn1 for root@localhost', 0],
  ['gethmccon to cn1 for root@localhost', 0],
  ['getpostscript', 0],
  ['nextdestiny for root@sn1', 0],
  ['sitescript for cn1', 0],
  ['updatehwinv for cn1: nodediscover instance', 0],
  ['Instance for root@localhost', 0],
] as const) {
  test(`"${title}" is ${count ? 'waited for' : 'not waited for'}`, async (t) => {
    t.equal(titlesAmong(t, [[`xcatd SSL: ${title}`]]).count, count);
  });
}

test('an rpower is a query only if all its clients ask for the state', async (t) => {
  const countWith = (...clients: string[]) =>
    titlesAmong(t, [
      ['xcatd SSL: rpower to cn1 for root@localhost'],
      ...clients.map((words) => [`/usr/bin/perl /opt/xcat/bin/rpower ${words}`] as const),
    ]).count;
  for (const words of ['cn1 stat', 'cn1 state', '-V cn1 status']) t.equal(countWith(words, 'cn2 off'), 0, words);
  for (const clients of [[], ['cn1 off'], ['cn1 off', 'cn1 stat'], ['cn2 stat'], ['cn1 on --nodeps']])
    t.equal(countWith(...clients), 1, clients.join());
});

test('a flash counts also without a request of its own, and a client or an editor does not', async (t) => {
  const child = 'cn1: rflash child process';
  t.strictSame(titlesAmong(t, [[child]]).titles, [child]);
  t.strictSame(titlesAmong(t, [['xcatd SSL: other'], [child, 0]]).titles, [child, 'other']);
  t.strictSame(
    titlesAmong(t, [['/usr/bin/perl /opt/xcat/bin/rflash cn1'], [`grep ${child}`], ['man rflash']]).titles,
    [],
  );
});
