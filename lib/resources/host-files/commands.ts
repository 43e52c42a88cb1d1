import { shortListText } from '../../findings/finding';
import type { Report } from './report';
import type { FileUse } from './scan';

// Which of xCAT's commands would distribute or use a file that is not the management node's (docs/xcat.md, section 6).

const distributed: readonly FileUse[] = ['source', 'synclist'];
const forImages: readonly FileUse[] = ['list', 'plain'];
const forInstalling: readonly FileUse[] = ['template', ...forImages];

/** `words` are a command's options without their values, and its other arguments that are plain words. */
type UsesOf = (words: readonly string[]) => readonly FileUse[];

const hasOption = (words: readonly string[], option: RegExp): boolean => words.some((word) => option.test(word));

/** These actions of nodeset write no installation file. */
const setsDestiny: UsesOf = (words) =>
  hasOption(words, /^(boot|stat|offline|shell|shutdown|runcmd|runimage|--help|-h)$/) ? [] : forInstalling;

const usesByCommand: Readonly<Record<string, UsesOf>> = {
  updatenode(words) {
    const syncs = hasOption(words, /^(-[a-zA-Z]*[Ff]|--sy|--sns)/);
    const installs = hasOption(words, /^(-[a-zA-Z]*S|--sw)/);
    // Without any action, it does all.
    const isAll = !syncs && !installs && !hasOption(words, /^(-[a-zA-Z]*[Pkghv]|--(sc|se|g|h|vers))/);
    return [...(syncs || isAll ? distributed : []), ...(installs || isAll ? (['list'] as const) : [])];
  },
  xdcp: (words) => (hasOption(words, /^(-[a-zA-Z]*F|--F)/) ? distributed : []),
  packimage: () => [...distributed, 'list'],
  liteimg: () => distributed,
  genimage: () => forImages,
  nodeset: setsDestiny,
  rinstall: setsDestiny,
  winstall: setsDestiny,
};

export const commandsUsingFiles = Object.keys(usesByCommand);

/** Why a command must not run, if so. */
export function fileRefusal(command: string, words: readonly string[], report: Report): string | undefined {
  const uses = usesByCommand[command]?.(words) ?? [];
  if (uses.length === 0) return undefined;
  if (report.isUnchecked)
    return `this host has not got the management node's files yet: ${report.failure ?? 'its start is installing them'}`;
  const needed = report.unsettled.filter((file) => file.uses.some((use) => uses.includes(use)));
  if (needed.length === 0) return undefined;
  const texts = needed.map(({ name, reason }) => `${name} ${reason}`);
  return `${shortListText(texts)}; xcatha-setup status shows how to settle that`;
}
