import { type Test, test } from 'tap';

const lib = '../../../../../lib';
const copy = {
  file: '/install/a.iso',
  flags: '0100001',
  bytesPerLook: 1_000_000,
  isOfLogin: true,
  isWritable: true,
  isOfCluster: false,
  isXcatd: false,
};

/** A host with one process, which the test can change between two looks. */
function watching(t: Test, differences: Partial<typeof copy> = {}) {
  const one = { ...copy, ...differences };
  let bytes = 0;
  const { fileWriterWatch } = t.mockRequire(`${lib}/resources/services/clients/file-writers`, {
    [`${lib}/host/programs/processes`]: {
      allProcesses: () => [700],
      isOfLogin: () => one.isOfLogin,
      openFiles: () => [{ fd: '3', target: one.file }],
      processStartTime: () => 0,
      programName: () => 'cp',
      procText: (file: string) =>
        file === '700/io' ? `wchar: 99999999\nwrite_bytes: ${bytes}\n` : `flags:\t${one.flags}\n`,
    },
    [`${lib}/host/programs/process-search`]: { isHostFile: () => true },
    [`${lib}/host/programs/writers`]: { isWritable: () => one.isWritable },
    [`${lib}/host/storage/disk-users`]: { isClusterProcess: () => one.isOfCluster },
    [`${lib}/resources/services/xcatd/service`]: { xcatdProcesses: () => (one.isXcatd ? [700] : []) },
  });
  const findWriters = fileWriterWatch(() => ['/shared', '/install']);
  const look = () => {
    bytes += one.bytesPerLook;
    return findWriters().map(({ title }) => title);
  };
  return { one, look };
}

test('a copy is a writer at the first look, between two files and during a short pause', async (t) => {
  const { one, look } = watching(t);
  t.strictSame(look(), ['cp writing /install/a.iso']);
  one.isWritable = false;
  t.equal(look().length, 1);
  one.bytesPerLook = 0;
  const counts = Array.from({ length: 7 }, () => look().length);
  t.strictSame(counts, [1, 1, 1, 1, 1, 0, 0]);
});

for (const [what, differences] of Object.entries({
  'a shell with an open file': { bytesPerLook: 0 },
  'an editor': { bytesPerLook: 12_288 },
  'a copy out of the shared data': { isWritable: false },
  'a copy to another place': { file: '/installed/a.iso' },
  'a busy log': { flags: '0102001' },
  'a daemon': { isOfLogin: false },
  "a cluster's unit": { isOfCluster: true },
  'an xcatd that was started by hand': { isXcatd: true },
})) {
  test(`${what} is no writer`, async (t) => {
    const { look } = watching(t, differences);
    t.strictSame(Array.from({ length: 10 }, look).flat(), []);
  });
}
