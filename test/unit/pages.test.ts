import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { test } from 'tap';
import { failoverCommand } from '../../lib/commands/cli/failover';
import { setupCommand } from '../../lib/commands/cli/setup';
import { guideBlocks, installStep, newHostsCommands, setUpCommands } from '../cluster/support/guide-commands';
import { sourceTree } from './support';

/** What `make install` puts beside each other, below /usr/share/doc/xcatha. */
const installed =
  /^(README\.md|CONTRIBUTING\.md|LICENSE|CHANGELOG\.md|docs\/[^/]+\.(md|svg)|docs\/(guide|ansible)\/.+)$/;

/** These pages may also link to the tests, which only the source tree has. */
const forContributors = ['CONTRIBUTING.md', 'docs/lab.md'];

const pages = ['README.md', 'CONTRIBUTING.md', 'CHANGELOG.md', ...filesBelow('docs', /\.md$/)];

function filesBelow(folder: string, end: RegExp): string[] {
  return readdirSync(join(sourceTree, folder), { recursive: true, encoding: 'utf8' })
    .filter((name) => end.test(name))
    .map((name) => join(folder, name));
}

function textOf(file: string): string {
  return readFileSync(join(sourceTree, file), 'utf8');
}

/** The anchors of a page's headings, as GitHub makes them. */
function anchorsOf(page: string): string[] {
  const headings = [...textOf(page).matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) => heading.toLowerCase());
  return headings.map((heading) => heading.replace(/[^\p{L}\p{N} _-]/gu, '').replaceAll(' ', '-'));
}

/** A page's links within the source tree. */
function linksOf(page: string): { link: string; target: string; anchor: string | undefined }[] {
  return [...textOf(page).matchAll(/\]\((?!https?:)([^)\s]+)\)/g)].map(([, link = '']) => {
    const [path = '', anchor] = link.split('#');
    return { link, target: path === '' ? page : normalize(join(dirname(page), path)), anchor };
  });
}

function pagesLinkedFrom(page: string): string[] {
  return pages.filter((other) => linksOf(page).some(({ target }) => target === other));
}

test("every link in the docs resolves, and an administrator's also in the installed copy", async (t) => {
  for (const page of pages) {
    for (const { link, target, anchor } of linksOf(page)) {
      const isAvailable = installed.test(target) || (forContributors.includes(page) && target.startsWith('test/'));
      t.ok(existsSync(join(sourceTree, target)) && isAvailable, `${page}: ${link}`);
      if (anchor !== undefined) t.ok(anchorsOf(target).includes(anchor), `${page}: ${link}`);
    }
  }
});

test('the README links to at most ten pages, and the table of contents to all', async (t) => {
  t.ok(pagesLinkedFrom('README.md').length <= 10);
  t.ok(pagesLinkedFrom('README.md').includes('docs/README.md'));
  t.same(
    pagesLinkedFrom('docs/README.md'),
    pages.filter((page) => !page.endsWith('README.md')),
  );
});

test("the README's measurements are on the performance page, in the same form", async (t) => {
  const section =
    textOf('README.md')
      .split(/^## /m)
      .find((one) => one.startsWith('Failover time\n')) ?? '';
  const rows = section.match(/^\|.*/gm) ?? [];
  const figures =
    section
      .replace(/^\|.*/gm, '')
      .replace(/\s+/g, ' ')
      .match(/\d+ of \d+|\d[\d.]* ± \d[\d.]*|\d[\d.]* s\b/g) ?? [];
  t.ok(rows.length > 2 && figures.length > 0, 'the measurements are recognised');
  for (const text of [...rows, ...figures]) t.ok(textOf('docs/performance.md').includes(text), text);
});

test('every page that the program, its units or the Makefile refer to exists', async (t) => {
  const files = [
    'Makefile',
    ...['agents', 'lib', 'packaging'].flatMap((folder) => filesBelow(folder, /\.\w+$|-alert$/)),
  ];
  for (const file of files) {
    for (const [page] of textOf(file).matchAll(/docs\/[\w/-]+\.md/g)) t.ok(pages.includes(page), `${file}: ${page}`);
  }
});

test("the manual's commands have only options that exist", async (t) => {
  const programs = [setupCommand(), failoverCommand()];
  for (const page of pages.filter((one) => one !== 'CHANGELOG.md')) {
    const text = textOf(page).replace(/\\\n +/g, '');
    for (const [line, name, rest = ''] of text.matchAll(/(?:^ {4}|`)(xcatha-setup|xcatha-failover) ([^`#|\n]*)/gm)) {
      const words = rest.split(' ');
      const program = programs.find((one) => one.name() === name);
      const command = program?.commands.find((one) => one.name() === words[0]) ?? program;
      const known = ['--help', ...(command?.options.flatMap(({ short, long }) => [short, long]) ?? [])];
      t.same(
        words.filter((word) => word.startsWith('-') && !known.includes(word)),
        [],
        `${page}: ${line}`,
      );
    }
  }
});

test('the lab gets the commands of an installation with its own addresses and storage', async (t) => {
  const fences = [1, 2]
    .map((n) => `--fence mn${n}=fence_ipmilan:lanplus=1,ip=10.88.0.20${n},username=root,password=@/root/ipmi.password`)
    .join(' ');
  t.same(setUpCommands(), {
    onFirst: [
      'mkdir -p /shared/xcat',
      `xcatha-setup -p /shared/xcat -i eth0 -v 10.88.0.100 -n xcatmn --tune-cluster --ping 10.88.0.250 ${fences}`,
    ],
    onSecond: ['xcatha-setup'],
  });
  t.same(newHostsCommands(), {
    onFirst: ['mkdir -p /shared/xcat', 'xcatha-setup restore /var/backups/xcat'],
    onSecond: ['xcatha-setup'],
  });
  t.match(installStep('Create the cluster', 'debian.md')[1]?.join('\n'), /^ {4}ring0_addr: 10\.88\.0\.2$/m);
  t.throws(() => installStep('Uninstall'), /install.md has no commands below "Uninstall"/);
});

test('every section from which a lab test takes its commands exists', async (t) => {
  const calls = filesBelow('test', /\.ts$/).flatMap((file) => [
    ...textOf(file).matchAll(/guideBlocks\(\s*'(.+?)',\s*'(.+?)'/g),
  ]);
  t.ok(calls.length > 5, 'the calls are recognised');
  for (const [call, page, heading] of calls) t.doesNotThrow(() => guideBlocks(page, heading), call);
});

test('the five main pages have at most 10,000 words, and the whole guide 22,000', async (t) => {
  const wordsIn = (files: string[]) => files.flatMap((file) => textOf(file).match(/\S+/g) ?? []).length;
  const mainPages = ['install', 'operate', 'emergencies', 'backup', 'change'].map((name) => `docs/guide/${name}.md`);
  t.ok(wordsIn(mainPages) <= 10_000, `${wordsIn(mainPages)} words`);
  const guide = filesBelow('docs/guide', /\.md$/);
  t.ok(wordsIn(guide) <= 22_000, `${wordsIn(guide)} words`);
});

test('every heading that a message or a comment cites exists', async (t) => {
  const citations = filesBelow('lib', /\.ts$/).flatMap((file) => {
    const text = textOf(file).replace(/\$\{drbdGuide\}/g, 'docs/guide/drbd.md');
    return [...text.matchAll(/"([^"\n]+)" in (docs\/[\w/-]+\.md)/g)];
  });
  t.ok(citations.length > 5, 'the citations are recognised');
  for (const [citation, heading, page] of citations) t.match(textOf(page), `# ${heading}\n`, citation);
});

test('every section that a code comment cites exists', async (t) => {
  const sources = ['agents', 'lib', 'packaging', 'test'].flatMap((folder) => filesBelow(folder, /\.ts$/));
  for (const file of sources) {
    // A comment may break anywhere in a citation.
    const text = textOf(file).replace(/\s*\n\s*(\*|\/\/)?\s*/g, ' ');
    for (const [citation, page = '', numbers = ''] of text.matchAll(/(docs\/\w+\.md), sections? (\d+(?: and \d+)*)/g)) {
      for (const number of numbers.split(' and ')) {
        t.match(textOf(page), new RegExp(`^## ${number}\\. `, 'm'), `${file}: ${citation}`);
      }
    }
  }
});
