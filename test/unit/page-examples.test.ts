import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { test } from 'tap';
import { sourceTree } from './support';

// The manual's examples of output must be what the commands would print.

/** The output in a page's console block. */
function exampleIn(page: string): string {
  const output = /```console\n\$ [^\n]*\n(.*?)```/s.exec(readFileSync(join(sourceTree, page), 'utf8'))?.[1];
  if (!output) throw new Error(`${page} shows no output`);
  return output;
}

/** The manual has other addresses than the recorded pair, and need not follow the number of checks. */
const asInManual = (text: string) => text.replaceAll('10.88.0.', '10.0.0.').replace(/\d+ (?=checks|skipped|ok)/g, '');

const transcripts = readdirSync(join(sourceTree, 'test/unit/transcripts'))
  .filter((name) => name.endsWith('.txt'))
  .sort()
  .map((name) => asInManual(readFileSync(join(sourceTree, 'test/unit/transcripts', name), 'utf8')));

test('the README shows the status of a healthy pair', async (t) => {
  t.equal(`$ xcatha-setup status\n${exampleIn('README.md')}`, transcripts[0].split('\n$ xcatha-setup check')[0]);
});

test('the list of checks shows a warning as check prints it', async (t) => {
  const example = `$ xcatha-setup check\n${asInManual(exampleIn('docs/checks.md'))}`;
  t.ok(
    transcripts.some((one) => one.endsWith(example)),
    example,
  );
});

test('each sample of status in the manual consists of whole entries of one transcript', async (t) => {
  const labels =
    'management node|degraded|failed|note|compute nodes|nodes|readiness|resources|services|data|replication|last move|fencing';
  const samples = new RegExp(`(?<=^\\$ xcatha-setup status\\n)[^$\`]+|^ {4}(${labels}) {2,}.*\\n( {5,}.*\\n)*`, 'gm');
  const parseHosts = (text: string) =>
    text
      .trimEnd()
      .split(/\n(?=\S)/)
      .map((entry) => entry.trimEnd());
  const pages = readdirSync(join(sourceTree, 'docs'), { recursive: true, encoding: 'utf8' }).filter((name) =>
    name.endsWith('.md'),
  );
  const found = pages.flatMap((page) => readFileSync(join(sourceTree, 'docs', page), 'utf8').match(samples) ?? []);
  t.ok(found.length > 5, 'the samples are recognised');
  for (const sample of found) {
    const entries = parseHosts(sample.startsWith(' ') ? sample.replace(/^ {4}/gm, '') : sample);
    const isFrom = (transcript: string) =>
      isDeepStrictEqual(
        parseHosts(transcript).filter((entry) => entries.includes(entry)),
        entries,
      );
    t.ok(transcripts.some(isFrom), sample);
  }
});
