import { execFileSync } from 'node:child_process';
import { existsSync, lstatSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Test, test } from 'tap';
import type * as LateFiles from '../../../../lib/setup/steps/late-files';
import * as layout from '../../../../lib/xcat/layout';
import { sampleContext } from '../samples';

/** The files of a tree, links as `-> target`. */
function filesIn(directory: string, prefix = ''): Record<string, string> {
  const entries = readdirSync(directory).flatMap((name) => {
    const path = join(directory, name);
    if (lstatSync(path).isDirectory()) return Object.entries(filesIn(path, `${prefix}${name}/`));
    return [[prefix + name, lstatSync(path).isFile() ? readFileSync(path, 'utf8') : `-> ${readlinkSync(path)}`]];
  });
  return Object.fromEntries(entries);
}

const copied = { file: 'old', other: 'other', link: '-> other', 'images/one': 'one' };

/** A first node just after the last pass over its install directory. */
function firstNode(t: Test) {
  const top = t.testdir({ install: { file: 'old', other: 'other', images: { one: 'one' } }, shared: {} });
  const [path, directory, source] = [join(top, 'install'), join(top, 'shared'), join(top, 'shared/install')];
  const shell = (script: string, cwd = top) => execFileSync('sh', ['-ec', script], { cwd });
  shell('ln -s other install/link; touch -h -d 2020-01-01 install/*; cp -a install shared');
  const copiedAt = Date.now();
  const late = t.mockRequire<typeof LateFiles>('../../../../lib/setup/steps/late-files', {
    '../../../../lib/xcat/layout': { ...layout, servedPaths: [path] },
  });
  const warnings: string[] = [];
  const newRun = () => ({
    context: sampleContext(join(top, 'journal.json'), { directory, attachments: [{ path, source }] }),
    warn: (text: string) => void warnings.push(text),
  });
  let work = newRun();
  /** Writes to whatever is at the path now. The pause lets the coarse clock of file times advance. */
  const job = async (script: string) => {
    await sleep(30);
    shell(script, path);
  };
  const link = () => shell(`test -L install || { mv install own; ln -s '${source}' install; }`);
  return {
    job,
    link,
    source,
    warnings,
    restart: () => {
      work = newRun();
    },
    /** The step "links". `after` writes to the copy before the changes are merged. */
    attach: (after = ':') =>
      late.attachFollowing(work, copiedAt, () => {
        link();
        return job(after);
      }),
    detach: () => late.detachFollowing(work.context, copiedAt, async () => shell('rm install; mv own install')),
    collect: () => late.collectLateFiles(work),
    /** The versions that were kept aside. */
    kept: () => {
      const kept = join(directory, '.xcatha/kept');
      return existsSync(kept) ? readdirSync(kept).map((name) => filesIn(join(kept, name, path))) : [];
    },
  };
}

type Files = Record<string, string>;
const { file, link, ...unchanged } = copied;

const cases: readonly [title: string, before: string, after: string, shared: Files, kept?: Files][] = [
  ['nothing has changed', ':', ':', copied],
  ['new files', 'printf a >"a b"; mkdir -p x/y; printf z >x/y/z', ':', { ...copied, 'a b': 'a', 'x/y/z': 'z' }],
  ['changed in the original', 'printf new >file', ':', { ...copied, file: 'new' }],
  ['replaced by an older file', 'printf new >x; touch -d 2010-01-01 x; mv x file', ':', { ...copied, file: 'new' }],
  ['emptied', ': >file', ':', { ...copied, file: '' }],
  ['appended to in the copy', ':', 'printf er >>file', { ...copied, file: 'older' }],
  ['changed on both sides', 'printf one >file', 'printf two >file', { ...copied, file: 'two' }, { file: 'one' }],
  ['a removed file stays in the copy', 'rm file', ':', copied],
  ['a new link', 'ln -s nowhere new', ':', { ...copied, new: '-> nowhere' }],
  ['a link with another target', 'ln -sf file link', ':', { ...copied, link: '-> file' }],
  ['a link changed on both sides', 'ln -sf a link', 'ln -sf b link', { ...copied, link: '-> b' }, { link: '-> a' }],
  ['a file in place of a link', 'rm link; printf new >link', ':', { ...unchanged, file, link: 'new' }],
  ['a link in place of a file', 'ln -sf other file', ':', { ...unchanged, link, file: '-> other' }],
  ['a directory in place of a file', 'rm file; mkdir file; printf a >file/a', ':', copied, { 'file/a': 'a' }],
  ['a file in place of a directory', 'rm -r images; printf a >images', ':', copied, { images: 'a' }],
];

for (const [title, before, after, shared, kept] of cases) {
  test(`between the last pass and the switch: ${title}`, async (t) => {
    const node = firstNode(t);
    await node.job(before);
    await node.attach(after);
    t.strictSame([filesIn(node.source), node.kept()], [shared, kept ? [kept] : []]);
    t.equal(node.warnings.length, kept ? 1 : 0);
  });
}

test('a script that was made executable is so in the copy', async (t) => {
  const node = firstNode(t);
  await node.job('chmod 750 file');
  await node.attach();
  t.equal(lstatSync(join(node.source, 'file')).mode & 0o777, 0o750);
});

test('before the first start the original only adds files, and a second look finds nothing', async (t) => {
  const node = firstNode(t);
  await node.attach();
  await node.detach();
  await node.job('printf new >new; printf late >file; rm other');
  node.link();
  await node.collect();
  await node.collect();
  t.strictSame([filesIn(node.source), node.kept()], [{ ...copied, new: 'new' }, [{ file: 'late' }]]);
  t.match(node.warnings.join('\n'), /^a file in .* is kept as .*\/install\/file$/);
});

test('nothing is copied if the cluster has not attached the path here', async (t) => {
  const node = firstNode(t);
  await node.attach();
  await node.detach();
  await node.job('printf new >new');
  await node.collect();
  t.strictSame(filesIn(node.source), copied);
});

test('a run that continues one killed during the switch still copies the new files', async (t) => {
  const node = firstNode(t);
  await node.job('printf new >new');
  node.link();
  node.restart();
  // File times are compared with up to two seconds of slack.
  await sleep(2100);
  await node.attach();
  await node.detach();
  node.link();
  await node.collect();
  t.strictSame([filesIn(node.source), node.warnings], [{ ...copied, new: 'new' }, []]);
});
