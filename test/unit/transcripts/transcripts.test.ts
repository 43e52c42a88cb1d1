import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { sourceTree } from '../support';
import { outputOf, situations, transcriptOf } from './situations';

// After an intended change of the output, regenerate the files, and read the difference:
//
//     TRANSCRIPTS=write make test FILES=unit/transcripts

for (const [index, situation] of situations.entries()) {
  const name = `${String(index + 1).padStart(2, '0')}.txt`;
  test(`status and check print ${name}: ${situation.name}`, async (t) => {
    const file = join(sourceTree, 'test/unit/transcripts', name);
    const transcript = await transcriptOf(situation);
    if (process.env.TRANSCRIPTS === 'write') writeFileSync(file, transcript);
    t.equal(transcript, readFileSync(file, 'utf8'));

    const { status, check, move } = await outputOf(situation);
    const lines = status.trimEnd().split('\n');
    t.ok(lines.length < 24, 'status fits on one screen, with the prompt');
    t.ok(check.trimEnd().split('\n').length < 24, 'so does check');
    t.ok(move.trimEnd().split('\n').length <= 10, 'a refusal fits in ten lines');
    const isCommand = (line: string) => /^ {19}\S/.test(line);
    t.strictSame(
      lines.filter((line) => line.length > 100 && !isCommand(line)),
      [],
      'only a command is wider than 100 columns',
    );
    if (/\(see\s+xcatha-setup\s+check\)/.test(status)) t.match(check, /to do: /, 'check has the next step');
  });
}
