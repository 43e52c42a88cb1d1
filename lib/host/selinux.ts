import { existsSync } from 'node:fs';
import { readLocalFile } from './files/local-file';
import { parseShellVariables } from './files/shell-variables';
import { readTextFile } from './files/text-file';

/** Whether SELinux enforces its policy now, and what will make it do so after the next boot. */
export interface SelinuxState {
  readonly isEnforcing: boolean;
  readonly atBoot: 'configuration' | 'kernel' | undefined;
}

export const selinuxConfig = '/etc/selinux/config';

/** Throws system errors. */
export function selinuxState(): SelinuxState {
  const isEnforcing = readLocalFile('/sys/fs/selinux/enforce')?.trim() === '1';
  const mode = parseShellVariables(readTextFile(selinuxConfig) ?? '')
    .get('SELINUX')
    ?.toLowerCase();
  // The directory is missing where the kernel runs without SELinux, whatever the file says.
  if (!existsSync('/sys/fs/selinux') || mode === undefined || mode === 'disabled')
    return { isEnforcing, atBoot: undefined };
  const words = (readLocalFile('/proc/cmdline') ?? '').split(/\s+/);
  const override = words.findLast((word) => word.startsWith('enforcing='));
  if (override !== undefined) return { isEnforcing, atBoot: override === 'enforcing=0' ? undefined : 'kernel' };
  return { isEnforcing, atBoot: mode === 'enforcing' ? 'configuration' : undefined };
}
