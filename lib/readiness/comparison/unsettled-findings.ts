import { countedList, type Finding, warning } from '../../findings/finding';
import { type Remedy, remedy } from '../../findings/remedy';
import { shellWord } from '../../host/programs/shell-word';
import { bootId } from '../../host/run-state';
import type { Deadline } from '../../ocf/deadline';
import type { Report, Unsettled } from '../../resources/host-files/report';
import { rootAccount } from '../../resources/host-files/unsettled';
import { ignoreFile } from './compared-paths';
import { readHeaders } from './report';

/** How many names a command has. */
const namedLimit = 20;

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
  const kept = all.filter(({ name, choices }) => choices.includes('keep') && !/[\p{Cc}\p{Cs}]/u.test(name));
  const keep = `xcatha-setup sync ${kept
    .slice(0, namedLimit)
    .map(({ name }) => shellWord(name))
    .join(' ')}`;
  return [
    all.some(({ choices }) => choices.length === 0) ? forErrors : [],
    all.some(({ name, kind }) => !name.startsWith('/') && name !== rootAccount && kind !== 'own')
      ? "give each account the management node's id here"
      : [],
    all.some(({ choices }) => choices.includes('take'))
      ? remedy`to see the difference, and take the management node's version: ${{ command: 'xcatha-setup sync --from-saved' }}`
      : [],
    ownFileRemedy(all),
    all.some(({ isSurplus, choices }) => isSurplus && !choices.includes('take'))
      ? 'if the management node is right to lack a file, delete it here, or remove its package'
      : [],
    kept.length > 0 ? remedy`to make this host's version the management node's: ${{ command: keep }}` : [],
    `if the difference is intended, list it in ${ignoreFile}`,
  ];
}

/** `sync --from-saved` does not replace a file that stays on each host, and the other host may be off. */
function ownFileRemedy(all: readonly Unsettled[]): Remedy {
  const { name, savedCopy } = all.find((one) => one.savedCopy && one.choices.join() === 'keep') ?? {};
  if (name === undefined || savedCopy === undefined || /[\p{Cc}\p{Cs}]/u.test(name)) return [];
  const command = `diff ${shellWord(name)} ${shellWord(savedCopy)}`;
  return remedy`edit a file that stays on each host yourself; to compare it with the management node's: ${{ command }}`;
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
