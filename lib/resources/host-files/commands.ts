import { shortListText } from '../../findings/finding';
import { commandsWith, xcatCommands } from '../../xcat/commands';
import type { Report } from './report';
import type { FileUse } from './scan';

// Which of xCAT's commands would distribute or use a file that is not the management node's (docs/xcat.md, section 6).

export const commandsUsingFiles = commandsWith('usesFiles');

/** Why a command must not run, if so. */
export function fileRefusal(command: string, words: readonly string[], report: Report): string | undefined {
  const uses: readonly FileUse[] = xcatCommands.get(command)?.usesFiles?.(words) ?? [];
  if (uses.length === 0) return undefined;
  if (report.isUnchecked)
    return `this host has not got the management node's files yet: ${report.failure ?? 'its start is installing them'}`;
  const needed = report.unsettled.filter((file) => file.uses.some((use) => uses.includes(use)));
  if (needed.length === 0) return undefined;
  const texts = needed.map(({ name, reason }) => `${name} ${reason}`);
  return `${shortListText(texts)}; xcatha-setup status shows how to settle that`;
}
