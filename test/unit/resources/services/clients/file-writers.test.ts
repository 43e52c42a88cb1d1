import { type Test, test } from 'tap';

const lib = '../../../../../lib';
const copy = {
  file: '/install/a.iso',
  flags: '0100001',
  lock: '',
  standardError: '/dev/pts/0',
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
      openFileTarget: () => one.standardError,
      processStartTime: () => 0,
      programName: () => 'cp',
      procText: (file: string) =>
        file === '700/io' ? `wchar: 99999999\nwrite_bytes: ${bytes}\n` : `flags:\t${one.flags}\n${one.lock}`,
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
  const counts = Array.from({ length: 12 }, () => look().length);
  t.strictSame(counts, [...Array(10).fill(1), 0, 0]);
});

const lock = 'lock:\t1: FLOCK  ADVISORY  WRITE 700 08:01:12 0 EOF\n';

/** Returns a 1 or a 0 for each look, before which the process has written a page or nothing. */
function looksAfter({ one, look }: ReturnType<typeof watching>, pages: string): string {
  const counts = [...pages].map((count) => {
    one.bytesPerLook = 4096 * Number(count);
    return look().length;
  });
  return counts.join('');
}

for (const [what, differences] of Object.entries({
  'an open file': {},
  'a lock on a file that is open for reading': { lock, isWritable: false },
  'a lock on a file that is open for appending': { lock, flags: '0102001' },
})) {
  test(`a program with ${what} is a writer from its second small write`, async (t) => {
    t.equal(looksAfter(watching(t, differences), '1010000000010'), '0011111111111');
  });

  test(`a forgotten shell with ${what} is no writer, even if it writes now and then`, async (t) => {
    t.notMatch(looksAfter(watching(t, differences), `1${'0'.repeat(20)}100`), '1');
  });
}

for (const file of ['var/lib/dpkg/lock', 'var/lib/rpm/.rpm.lock', 'usr/lib/sysimage/rpm/.rpm.lock']) {
  test(`a package manager is a writer for as long as it has ${file} in an image`, async (t) => {
    const host = watching(t, { file: `/install/rootimg/${file}` });
    t.notMatch(looksAfter(host, `1${'0'.repeat(60)}`), '0');
    host.one.file = '/dev/null';
    t.match(looksAfter(host, '0'.repeat(12)), /0$/);
    t.notMatch(looksAfter(watching(t, { file: `/${file}` }), '111'), '1', "not with the host's own");
  });
}

test('a script that has finished with the shared data is no writer, although it goes on logging', async (t) => {
  const host = watching(t);
  t.equal(looksAfter(host, '11'), '01');
  host.one.file = '/root/log';
  t.match(looksAfter(host, '1'.repeat(12)), /0$/);
});

for (const [what, differences] of Object.entries({
  'a shell with an open file': { bytesPerLook: 0 },
  'an editor': { bytesPerLook: 12_288, file: '/install/.notes.swp' },
  'a command whose messages are redirected': { bytesPerLook: 4096, standardError: copy.file },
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
