import { countedList, type Finding, warning } from '../../findings/finding';
import { type Remedy, remedy } from '../../findings/remedy';
import { shellWord } from '../../host/programs/shell-word';
import { bootId } from '../../host/run-state';
import type { Deadline } from '../../ocf/deadline';
import { replacedDirectory } from '../../resources/host-files/host-record';
import { type Choice, choiceFile, type Report, type Unsettled } from '../../resources/host-files/report';
import { rootAccount } from '../../resources/host-files/unsettled';
import { ignoreFile } from './compared-paths';
import { readHeaders } from './report';

/** For how many files a finding has commands. */
const namedLimit = { diff: 3, choice: 20 };

/** For the active node: its files and accounts that are not the management node's, or that it cannot save. */
export function unsettledFindings({ unsettled, isUnchecked, failure }: Report): Finding[] {
  const what = isUnchecked ? 'are not installed on this node' : 'are not saved for the next active node';
  const advice = 'remove the cause; xcatha tries again within seconds';
  const failed = failure ? [warning(`the management node's files and accounts ${what}: ${failure}`, advice)] : [];
  if (unsettled.length === 0) return failed;
  const texts = unsettled.map(({ name, reason }) => `${name} ${reason}`);
  const evidence = {
    ...countedList("files or accounts are not the management node's", texts),
    effect: 'the commands that need such a file fail',
  };
  return [...failed, warning(evidence, unsettledRemedy(unsettled, advice))];
}

function unsettledRemedy(all: readonly Unsettled[], forErrors: string): Remedy {
  const printable = all.filter(({ name }) => !/[\p{Cc}\p{Cs}]/u.test(name));
  const diffs = printable
    .filter(({ savedCopy, choices }) => savedCopy && choices.length > 0)
    .slice(0, namedLimit.diff)
    .map(({ name, savedCopy = '' }) => {
      const command = `diff -uN ${shellWord(name)} ${shellWord(savedCopy)}`;
      return remedy`to see how ${name} differs: ${{ command }}`;
    });
  const choose = (choice: Choice, introduction: string): Remedy => {
    const chosen = printable.filter(({ choices }) => choices.includes(choice)).slice(0, namedLimit.choice);
    if (chosen.length === 0) return [];
    const command = `printf '%s\\n' ${chosen.map(({ name }) => shellWord(name)).join(' ')} >> ${shellWord(choiceFile(choice))}`;
    return remedy`${introduction}: ${{ command }}`;
  };
  return [
    ...(all.some(({ choices }) => choices.length === 0) ? [forErrors] : []),
    ...diffs,
    ...(all.some(({ name }) => !name.startsWith('/') && name !== rootAccount)
      ? ["give each account the management node's id here"]
      : []),
    choose('take', `to take the management node's version, and keep a copy of this host's in ${replacedDirectory}`),
    choose('keep', "to make this host's version the management node's"),
    `if the difference is intended, list it in ${ignoreFile}`,
  ];
}

/** For a passive node, which cannot read the active one's report. */
export async function unsettledElsewhere(key: Buffer | undefined, deadline: Deadline): Promise<Finding[]> {
  const heads = [...(await readHeaders(key, deadline))];
  return heads
    .filter(([, head]) => typeof head === 'object' && head.hasUnsettledSources && head.boot !== bootId())
    .map(([node]) =>
      warning(
        `${node} lacks some of the management node's files or accounts, or cannot save them`,
        remedy`to see which ${{ command: 'xcatha-setup status', host: node }}`,
      ),
    );
}
