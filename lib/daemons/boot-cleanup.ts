import { print } from '../cli/terminal';
import { noLog } from '../ocf/log';
import { savedCib } from '../pacemaker/access';
import { tidyAfterCrash } from '../services/boot-cleanup';
import { settingsKnown } from '../site/facts/settings';
import { Journal } from '../site/journal';

/** What xcatha-tidy.service runs at boot, before anything that could work on xCAT's data. Returns the exit code. */
export async function runTidy(): Promise<number> {
  // What a set-up has begun is its own to go on with, or to take back.
  if (Journal.read()?.unfinished) return 0;
  const settings = settingsKnown(await savedCib());
  if (!settings) return 0;
  const { attach, attachments } = settings;
  const say = (text: string) => print(`${text}\n`);
  const problems = await tidyAfterCrash(
    attachments.map((attachment) => ({ ...attachment, by: attach })),
    { ...noLog, warning: say },
  );
  for (const problem of problems) say(`not restored: ${problem}`);
  return problems.length === 0 ? 0 : 1;
}
