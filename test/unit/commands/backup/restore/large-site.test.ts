import { execFileSync } from 'node:child_process';
import { linkSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { renewBootFiles } from '../../../../../lib/commands/backup/restore/boot-files';
import { CsvSplitter } from '../../../../../lib/commands/backup/restore/csv-file';
import { packFiles } from '../../../../../lib/host/files/archive';
import { findPaths } from '../../../../../lib/host/files/find';
import { writeFiles } from '../lived-in-files';

const stop = new AbortController().signal;

test('the records of a CSV text do not depend on chunk boundaries', async (t) => {
  const text = '#key,value\r\n"a","two\nlines, ""quoted"""\r\n\r\n"b",\n\n"c","ä"';
  for (const size of [1, 2, 7, 100]) {
    const splitter = new CsvSplitter();
    const records = [];
    for (let at = 0; at < text.length; at += size) records.push(...splitter.add(text.slice(at, at + size)));
    t.strictSame(
      [...records, ...splitter.end()].map(({ line, text }) => `${line}: ${text}`),
      ['1: #key,value\r', '2: "a","two\nlines, ""quoted"""\r', '4: \r', '5: "b",', '6: ', '7: "c","ä"'],
    );
  }
});

test('a dump larger than the heap limit can be checked', async (t) => {
  const directory = t.testdir({ 'site.csv': '#key\n"master"\n', 'policy.csv': '#priority\n"1"\n' });
  writeFileSync(join(directory, 'nodelist.csv'), `#node,groups\n${'"cn000001","compute,all"\n'.repeat(1_200_000)}`);
  const script =
    'require(process.argv[1]).openSource(process.argv[2], new AbortController().signal).then(({ path }) => console.log(path))';
  const words = [
    '--max-old-space-size=24',
    '-e',
    script,
    require.resolve('../../../../../lib/commands/backup/restore/source'),
    directory,
  ];
  t.equal(execFileSync(process.execPath, words, { encoding: 'utf8' }), `${directory}\n`);
});

test('backup and restore handle more boot files than fit on a command line', async (t) => {
  const top = t.testdir();
  // Long names instead of 100,000 nodes: 9 MB, above the kernel's highest limit.
  const tftp = join(top, ...Array(6).fill('d'.repeat(250)));
  writeFiles(tftp, { 'petitboot/cn1': '#install rhels9\n', kernel: '' });
  const links = Array.from({ length: 6000 }, (_, at) => join(tftp, (0xaa000000 + at).toString(16).toUpperCase()));
  for (const link of links) linkSync(join(tftp, 'petitboot/cn1'), link);
  t.equal((await findPaths(links, {})).length, links.length);
  await packFiles(join(top, 'all.tar'), '/', links, stop);

  const tftpdir = tftp.slice(top.length);
  writeFiles(top, { 'site.csv': `#key,value\n"tftpdir","${tftpdir}"\n` });
  const restore = { path: top, kept: [], shares: [], records: [] };
  await renewBootFiles(restore, { directory: top, copied: [tftpdir], xcatVersion: '2.19.0' }, { stop });
  for (const path of [join(tftp, 'petitboot/cn1'), links[5999]]) t.equal(readFileSync(path, 'utf8'), '#boot\n');
});
