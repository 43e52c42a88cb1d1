import { type Test, teardown, test } from 'tap';
import { waitIdle } from '../../bench/idle';
import type { EngineName } from '../support/databases';
import { LoopDisk } from '../support/loop-disk';
import { Site } from '../support/site';
import {
  blockedPaths,
  forgottenSession,
  frozenDisk,
  hung,
  largeCopy,
  lostPath,
  preloadSlowFlushes,
  psql,
  slowFlushes,
  standby,
  starvation,
  stoppedPacemaker,
} from './causes';
import { changedPassword, pausedMove, postgresqlTypo } from './moves';
import { awaitOwnUnits, bootFencedNodes, cleanUp, impatient, registered, watchful } from './pair';
import { isRecovered, passes, type Row, waitsForLock } from './slowdowns';
import { frozenStart, hungOptionalService, rareMonitor, repairedOnOtherNode } from './standstills';

const storageWaits = /storage-waits/;
const xcatdIsSlow = /xcatd-(busy|waits)/;
const locked = { timing: impatient, reported: /db-locked/ };
const server = ({ names }: Site) => names.postgresql.unit;

const rows = {
  'pause-16s': passes({ cause: frozenDisk, seconds: 16, timing: watchful, reported: storageWaits }),
  'pause-30s': passes({ cause: frozenDisk, seconds: 30, timing: watchful, reported: storageWaits }),
  'blocked-paths': passes({
    cause: blockedPaths,
    blocksHandshake: true,
    seconds: 30,
    timing: watchful,
    reported: storageWaits,
  }),
  'pause-90s': passes({
    cause: lostPath,
    blocksHandshake: true,
    seconds: 90,
    timing: watchful,
    reported: storageWaits,
  }),
  'paused-move': pausedMove,
  'large-copy': passes({ cause: largeCopy, seconds: 30, timing: watchful }),

  // These outlast the limit, which must begin anew with each progress.
  'slow-flushes': passes({ cause: slowFlushes, clients: 30, seconds: 60, timing: impatient, reported: xcatdIsSlow }),
  starvation: passes({ cause: starvation, clients: 10, seconds: 60, timing: impatient, reported: /load \d/ }),

  'row-lock': waitsForLock({
    ...locked,
    cause: forgottenSession("UPDATE nodelist SET comments = 'forgotten' WHERE node = 'cn1'"),
    waiting: 'chdef cn1 groups=all,compute,locked',
  }),
  'table-lock': waitsForLock({ ...locked, cause: forgottenSession('LOCK TABLE site'), waiting: 'tabdump site' }),
  'vacuum-full': waitsForLock({
    ...locked,
    cause: forgottenSession('SELECT count(*) FROM site'),
    waiting: `${psql.join(' ')} -c 'VACUUM FULL'`,
  }),

  'postgresql-typo': postgresqlTypo,
  'changed-password': changedPassword,

  // The opposites.
  'hung-xcatd': isRecovered({ cause: hung(() => 'xcatd'), timing: impatient }, () => 'xcatd'),
  'hung-database': isRecovered({ cause: hung(server), timing: impatient }, ({ site }) => server(site)),
  'rare-monitor': rareMonitor,
  'hung-optional-service': hungOptionalService,
  'repair-after-standby': repairedOnOtherNode(standby),
  'repair-after-shutdown': repairedOnOtherNode(stoppedPacemaker),
  'endless-freeze': isRecovered({ cause: frozenDisk, timing: impatient, reported: /storage-(waits|hung)/ }),
  'frozen-start': frozenStart,
  'endless-pause': isRecovered({ cause: lostPath, timing: registered, reported: storageWaits }),
} satisfies Record<string, Row>;

export type RowName = keyof typeof rows;

/** Runs a row on a pair that has been set up. Without `disk`, only rows that do not slow down the disk can run. */
export async function runRow(t: Test, name: RowName, site: Site, disk?: LoopDisk): Promise<void> {
  await bootFencedNodes(site);
  const scene = { site, node: await site.waitActive(), disk };
  await cleanUp(scene);
  if (disk) await awaitOwnUnits(scene);
  await rows[name](t, scene);
}

/** Defines the tests of a new pair: the rows that ROWS lists, separated by commas, or else `usual`. */
export function busyDayTests(engine: EngineName, usual: readonly string[] = Object.keys(rows)): void {
  const names = process.env.ROWS?.split(',') ?? usual;
  const unknown = names.find((name) => !Object.hasOwn(rows, name));
  if (unknown !== undefined)
    throw new Error(`there is no row "${unknown}"; choose from ${Object.keys(rows).join(', ')}`);
  let site: Site;
  let disk: LoopDisk;

  teardown(() => site?.lab.down());

  test('a pair is set up with its shared directory on a loop device', async (t) => {
    const log = (line: string) => t.comment(line);
    const choices = { engine, attach: 'symlink', ...(engine !== 'sqlite' && { movedBy: 'setup' as const }) } as const;
    site = await Site.fresh(process.env.LAB ?? `busy-day-${engine}`, log, choices);
    disk = await LoopDisk.mount(site, '2G');
    await preloadSlowFlushes(site, log);
    for (const { name } of site.lab.nodes) await site.setUp(name);
    await site.waitServed();
    await waitIdle(site);
    t.equal(site.holders().length, 1, 'one node is active');
  });

  for (const name of names) test(name, (t) => runRow(t, name as RowName, site, disk));
}
