import { hasSelinux } from '../files/atomic-file';
import { readLocalFile } from '../files/local-file';
import { parseShellVariables } from '../files/shell-variables';
import { readTextFile } from '../files/text-file';

/** 'enforcing at boot' is permissive now. A fenced host reboots, so it has to be as fit as an enforcing one. */
export type SelinuxMode = 'disabled' | 'permissive' | 'enforcing at boot' | 'enforcing';

/** Throws system errors. */
export function selinuxMode(): SelinuxMode {
  if (!hasSelinux()) return 'disabled';
  if (readLocalFile('/sys/fs/selinux/enforce')?.trim() === '1') return 'enforcing';
  const words = (readLocalFile('/proc/cmdline') ?? '').split(/\s+/);
  const override = words.findLast((word) => word.startsWith('enforcing='));
  const willEnforce = override ? override !== 'enforcing=0' : setting('SELINUX')?.toLowerCase() === 'enforcing';
  return willEnforce ? 'enforcing at boot' : 'permissive';
}

/** The directory of the configured policy. Throws system errors. */
export function policyDirectory(): string {
  return `/etc/selinux/${setting('SELINUXTYPE') || 'targeted'}`;
}

function setting(name: string): string | undefined {
  return parseShellVariables(readTextFile('/etc/selinux/config') ?? '').get(name);
}
