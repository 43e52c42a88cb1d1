import { type Test, test } from 'tap';
import type * as Steps from '../../../../lib/features/drbd/steps';
import * as programs from '../../../../lib/host/programs/run';
import { parseDrbdStates } from '../../../../lib/host/storage/drbd';
import * as access from '../../../../lib/pacemaker/access';
import { parseCib } from '../../../../lib/pacemaker/cib';

const lib = '../../../../lib';

/** The commands and warnings of the undo of the release, on a DRBD 9 whose peer is absent. `disk`: its state, if it is up. */
async function undoRelease(t: Test, disk: string | undefined): Promise<string[]> {
  const seen: string[] = [];
  let isPrimary = false;
  const runOk = async (program: string, args: readonly string[]) => {
    if (args[0] === 'primary' && !isPrimary && !args.includes('--force')) throw new Error('the handler has failed');
    if (program === 'mount') seen.push(program);
    else if (!isPrimary) seen.push(args.join(' '));
    isPrimary ||= args[0] === 'primary';
  };
  const states = parseDrbdStates(`exists resource name:xcat role:Secondary\nexists device name:xcat disk:${disk}`);
  const { handOverDrbdStep } = t.mockRequire<typeof Steps>(`${lib}/features/drbd/steps`, {
    [`${lib}/host/programs/run`]: { ...programs, runOk },
    [`${lib}/host/storage/drbd`]: { drbdState: async () => disk && states[0] },
    [`${lib}/pacemaker/access`]: { ...access, queryCib: () => parseCib('<cib><configuration/></cib>') },
  });
  const memo = { set: 'set-1', filesystem: { device: '/dev/drbd0', type: 'ext4' }, directory: t.testdir(), major: 9 };
  const note = (text: string) => void seen.push(text);
  await handOverDrbdStep.undo?.({ memo, warn: note, progress: note });
  return seen;
}

test("the first node's rollback mounts the disk again without the fence-peer handler", async (t) => {
  t.same(await undoRelease(t, 'UpToDate'), ['primary --force xcat', 'mount']);
  t.same(
    await undoRelease(t, undefined),
    ['adjust --skip-net xcat', 'primary --force xcat', 'mount'],
    'after a reboot',
  );
});
