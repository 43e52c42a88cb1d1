import { existsSync, rmdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { installFile, removeDropIn } from '../../../host/files/atomic-file';
import { readLocalFile } from '../../../host/files/local-file';
import { withSettings } from '../../../host/programs/perl';
import { commandForXcat } from '../../../host/programs/self';
import { tryCall } from '../../../ocf/failure';
import { xcatDirectories } from '../../../xcat/directories';
import keaHook from './kea-hook.pm';

// Perl that has each new configuration of Kea corrected before makedhcp installs it. It is on a host from the set-up until the removal,
// also beside an xCAT that will know Kea only after its next upgrade.

const moduleDirectory = `${xcatDirectories.perl.path}/xCAT`;

/** Perl prefers a file of this name to Kea.pm. xcatd loads that anew for each command, so the hook needs no restart. */
export const keaHookFile = `${moduleDirectory}/DHCP/Backend/Kea.pmc`;

function hookText(): string {
  return withSettings(keaHook, { correct: commandForXcat(['new-kea-file']) });
}

/** Throws system errors. */
export function isKeaHookOutdated(): boolean {
  return existsSync(moduleDirectory) && readLocalFile(keaHookFile) !== hookText();
}

/** Throws system errors. */
export async function installKeaHook(): Promise<void> {
  if (isKeaHookOutdated()) await installFile(keaHookFile, hookText(), 0o644);
}

/** Also removes its two directories, unless xCAT has files in them. Throws system errors. */
export function removeKeaHook(): void {
  removeDropIn(keaHookFile);
  tryCall(() => rmdirSync(dirname(dirname(keaHookFile))), 'ENOTEMPTY', 'ENOENT');
}
