import { execFileSync } from 'node:child_process';
import { chmodSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import type * as AfterRemoval from '../../../../lib/commands/setup/after-removal';
import { render } from '../../../../lib/findings/render';
import { commandsMatching } from '../../../lab/command-lines';
import { machine } from '../../agents/machine';
import { sourceTree } from '../../support';

const serverFile = '/etc/xcat/cert/server-cert.pem';
const context = { takesData: true, others: ['mn2'], directory: '/shared' };

/** The warnings on a host with these files, whose xcatd has a certificate for `name`. */
async function warnings(
  t: Test,
  changes: object,
  name = 'mn1',
  read = async () => [{ file: serverFile, names: [name] }],
): Promise<string> {
  const { manualCleanupWarnings } = t.mockRequire<typeof AfterRemoval>('../../../../lib/commands/setup/after-removal', {
    '../../../../lib/xcat/certificates': { certificateFacts: read },
  });
  return (await manualCleanupWarnings({ ...context, ...changes })).flatMap((one) => render(one)).join('\n');
}

const commandsIn = (text: string) => commandsMatching(text, /^ +(echo|chtab) /);
const inOneLine = (command: string) => command.replace(/\\\n +/g, '').trim();
const guide = (page: string) => readFileSync(join(sourceTree, 'docs/guide', page), 'utf8');

test('the commands are those of the guide, and work as printed', async (t) => {
  const commands = commandsIn(await warnings(t, {}));
  const [, section] = guide('change.md').split('### After a removal');
  t.strictSame(commands.map(inOneLine), commandsIn(section).map(inOneLine));
  const record = '#!/bin/sh\necho "$(basename "$0") $* $(umask)"\n';
  const root = t.testdir({
    bin: { chtab: record },
    xcat: { dumpxCATdb: record },
    etc: { 'cron.d': {}, 'profile.d': { 'xcat.sh': 'PATH=$PATH:$PWD/xcat' } },
  });
  for (const path of ['bin/chtab', 'xcat/dumpxCATdb']) chmodSync(join(root, path), 0o755);
  const run = (line: string) =>
    execFileSync('sh', ['-c', line.replaceAll('/etc/', './etc/')], {
      cwd: root,
      env: { PATH: `${root}/bin:/usr/bin:/bin` },
      encoding: 'utf8',
    });
  t.match(commands.map(run).join(''), /^chtab -d name=mn2,rule=trusted policy \d+\n$/);
  const [, job] = /^0 3 \* \* \* root (.*)\n$/.exec(readFileSync(join(root, 'etc/cron.d/xcat-single-host'), 'utf8'));
  t.equal(run(job.replace('./etc/', '/etc/')), 'dumpxCATdb -p /var/backups/xcat-tables 0077\n');
});

test('no printed line has more than 100 characters', async (t) => {
  t.notMatch(await warnings(t, {}), /^.{101}/m);
});

test("the advice is to keep the policy rule for the name in xcatd's certificate", async (t) => {
  const text = await warnings(t, {}, 'mn2');
  t.match(text, /still trusts mn2\s+to do: keep that rule/);
  t.notMatch(text, 'chtab');
});

test('each cron job from the guide is reported, and a passive node gets no other warning', async (t) => {
  const jobIn = (page: string, program: string) =>
    guide(page)
      .match(/\* \* \* root [^'\n]*/g)
      .find((job) => job.includes(program));
  const files = {
    '/etc/cron.d/backup': jobIn('../reference.md', 'xcatha-setup'),
    '/etc/cron.d/metrics': jobIn('operate.md', 'xcatha-setup'),
    '/etc/cron.d/prune': jobIn('operate.md', 'xcatha-failover'),
    '/etc/cron.d/retired': `# ${jobIn('../reference.md', 'xcatha-setup')}`,
    '/etc/cron.d/unrelated': '0 3 * * * root tabprune auditlog -d 90',
    '/etc/systemd/system/own.service': 'ExecCondition=/usr/sbin/xcatha-failover --is-active',
  };
  const { manualCleanupWarnings } = require('../../../../lib/commands/setup/after-removal');
  machine(t, { files });
  const found = await manualCleanupWarnings({ ...context, takesData: false });
  t.strictSame(
    found.map(({ items }) => items),
    [['/etc/cron.d/backup', '/etc/cron.d/metrics', '/etc/cron.d/prune', '/etc/systemd/system/own.service']],
  );
});

test("without xcatd's certificate, no command deletes a rule", async (t) => {
  for (const read of [
    () => Promise.reject(new Error('EIO')),
    async () => [{ file: '/etc/xcat/cert/ca.pem', names: ['CA'] }],
  ]) {
    const text = await warnings(t, {}, 'mn2', read);
    t.match(text, /still trusts mn2\s+to do: .*could\s+not\s+be\s+read/s);
    t.notMatch(text, 'chtab');
  }
});
