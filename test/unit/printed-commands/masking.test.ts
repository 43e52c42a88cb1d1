import { test } from 'tap';
import { findingText, warning } from '../../../lib/findings/finding';
import { render } from '../../../lib/findings/render';
import { exitReasonFinding } from '../../../lib/inspection/rules/group-state';
import { maskKeys, redact } from '../../../lib/ocf/secrets';
import { unwrapped } from '../printed';
import { sampleCommands } from './samples';

const keyLike = 'qZxTkw7Rb2LmVc9XpJh4GdNs';

/** A finding as it leaves the program: as text, in a log, and in JSON. */
const outputsOf = (finding) =>
  [render(finding).join('\n'), findingText(finding), JSON.stringify(findingText(finding))].map(maskKeys).map(unwrapped);
const isWithheld = (finding) =>
  outputsOf(finding).every((text) => text.includes('is not shown') && !text.includes('***'));
const isShown = (finding) => outputsOf(finding).every((text) => !/is not shown|\*\*\*/.test(text));

test('each command is printed, unless it has a path that would be masked', async (t) => {
  const commands = await sampleCommands();
  t.strictSame(
    commands.filter((command) => !isShown(warning('a fault', { command }))),
    [],
  );
  const masked = commands.map((command) => command.replace(/ |$/, ` /install/${keyLike} `));
  t.strictSame(
    masked.filter((command) => !isWithheld(warning('a fault', { command }))),
    [],
  );
});

test('a command is withheld wherever and whenever it is masked', async (t) => {
  const findings = {
    'for a cluster shell': warning('a fault', { cleanup: keyLike }),
    'in a crontab': warning('a fault', { command: `0 3 * * * root /opt/${keyLike}`, isFileLine: true }),
    'by an agent': exitReasonFinding(maskKeys(`[files-unreadable] closed; run: chmod a+rX /install/${keyLike}`)),
    'as a password': warning('a fault', { command: redact('chdef cn1 url=http://me:word@mn1/') }),
    'only after the evidence': warning('/etc/named.conf:12: an error', { command: "rmdir 'qZxTkw7 b'" }),
  };
  for (const [what, finding] of Object.entries(findings)) t.ok(isWithheld(finding), what);
});

test('wildcards, disk ids and ordinary long names withhold no command', async (t) => {
  for (const word of [
    "'*'",
    '/dev/mapper/3600508b1001c5e9a7d3f2b4c6a8e0d1f',
    'UUID=0b1c2d3e-4f5a-6b7c-8d9e-0f1a2b3c4d5e',
    '/install/RHEL-9.4.0-x86_64/BaseOS/Packages/NetworkManager-libnm.rpm',
    "'/install/My Files/MLNX_OFED_LINUX-5.8'",
  ])
    t.ok(isShown(warning('a fault', { command: `ls ${word}` })), word);
});
