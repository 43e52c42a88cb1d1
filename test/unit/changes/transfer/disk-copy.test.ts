import { execFileSync } from 'node:child_process';
import { type Test, test } from 'tap';
import * as programs from '../../../../lib/host/programs/run';

const lib = '../../../../lib';
const io = { progress: () => {}, stop: new AbortController().signal };
const disk = { device: '/dev/disk', type: 'ext4' };
const [oldDisk, newDisk] = ['/run/xcatha-old-disk', '/run/xcatha-new-disk'];
const context = { directory: oldDisk, set: 'a', options: {} };

/** Only Node itself is led to the test's own /run. */
const privately = (text: string) => text.replaceAll('/run/xcatha-', `${process.env.PRIVATE_ROOT}/run/xcatha-`);
const sh = (script: string) => execFileSync('sh', ['-ec', privately(script)], { encoding: 'utf8' });
const files = (directory: string) => sh(`cd ${directory}; grep -r '' . | LC_ALL=C sort`);

/** Two directories stand for the mounted disks. */
function disks(t: Test) {
  t.teardown(() => sh(`rm -r ${oldDisk} ${newDisk}`));
  sh(`mkdir -p ${newDisk}/lost+found ${oldDisk}/lost+found; cd ${oldDisk}; mkdir -p .xcatha/owner.reserve install
    chmod 751 .; echo a >.xcatha/manifest; echo 0 >.xcatha/owner.reserve/blocks; echo 1 >install/a; echo 1 >install/b`);
  const run = (program, args, options) => programs.run(program, args.map(privately), options);
  const runOk = (program, args, options) =>
    program === 'mount' ? undefined : programs.runOk(program, args.map(privately), options);
  const copy = t.mockRequire(`${lib}/changes/transfer/disk-copy`, {
    [`${lib}/host/programs/run`]: { ...programs, run, runOk },
  });
  return { begin: () => copy.preCopyDisk(disk, context, io), finish: () => copy.finishDiskCopy(disk, context, io) };
}

test('the new disk holds no data set until the last changes have been copied', async (t) => {
  const { begin, finish } = disks(t);
  await begin();
  t.equal(sh(`LC_ALL=C ls -A ${newDisk}`), '.xcatha-incoming-a\nlost+found\n');
  sh(`cd ${oldDisk}/install; echo 2 >new; touch -r a new; mv new a; rm b`);
  await finish();
  t.equal(files(newDisk), './.xcatha/manifest:a\n./install/a:2\n');
  t.equal(sh(`stat -c %a ${newDisk}; LC_ALL=C ls -A ${newDisk}`), '751\n.xcatha\ninstall\nlost+found\n');
});

test('a copy that is continued is compared by content, and keeps nothing', async (t) => {
  const { begin, finish } = disks(t);
  sh('sleep 3');
  await begin();
  sh(
    `cd ${newDisk}/.xcatha-incoming-a/data/install; echo x >a; touch -r ${oldDisk}/install/a a; mv ../install ${newDisk}`,
  );
  await begin();
  await finish();
  t.equal(files(newDisk), './.xcatha/manifest:a\n./install/a:1\n./install/b:1\n');
});

const released = `echo '{"node":"mn1","state":"released"}' >.xcatha/owner.json`;

test('a complete copy that was never served is continued', async (t) => {
  const { begin, finish } = disks(t);
  sh(`cd ${oldDisk}; ${released}`);
  await begin();
  await finish();
  sh(`rm ${oldDisk}/install/b`);
  await begin();
  t.equal(sh(`LC_ALL=C ls -A ${newDisk}`), '.xcatha-incoming-a\nlost+found\n');
  await finish();
  t.equal(files(`${newDisk}/install`), './a:1\n');
  t.match(JSON.parse(sh(`cat ${newDisk}/.xcatha/owner.json`)), { node: 'mn1', state: 'released' });
});

test('a complete copy is set aside once a node has claimed it', async (t) => {
  const { begin, finish } = disks(t);
  sh(`cd ${oldDisk}; ${released}`);
  await begin();
  await finish();
  sh(`cd ${newDisk}; ${released}; echo served >install/a`);
  await begin();
  t.equal(sh(`cat ${newDisk}/before-copy.*/install/a`), 'served\n');
});

const earlierCopy = `cp -a ${oldDisk}/. ${newDisk}; cd ${newDisk}; echo edited >install/a; echo mine >install/c; echo top >notes`;
const killedRuns = {
  'a data set': '',
  'a data set beside the staging directory of a killed run': 'mkdir -p .xcatha-incoming-a/data',
  'a data set that a killed run has moved in part': `mkdir -p .xcatha-incoming-a/data.earlier
    mv .xcatha .xcatha-incoming-a/data.earlier`,
};

for (const [name, leftover] of Object.entries(killedRuns)) {
  test(`${name} is set aside whole, without its reserve`, async (t) => {
    const { begin, finish } = disks(t);
    sh(`${earlierCopy}; ${leftover || true}`);
    await begin();
    await begin();
    await finish();
    t.strictSame(
      files(newDisk)
        .replace(/\d{8}T\d{6}Z/g, 'TIME')
        .trim()
        .split('\n'),
      [
        './.xcatha/manifest:a',
        './before-copy.TIME/.xcatha/manifest:a',
        './before-copy.TIME/install/a:edited',
        './before-copy.TIME/install/b:1',
        './before-copy.TIME/install/c:mine',
        './before-copy.TIME/notes:top',
        './install/a:1',
        './install/b:1',
      ],
    );
  });
}
