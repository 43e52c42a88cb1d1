import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { removeFile, replaceFile } from '../../../host/files/atomic-file';
import { readLocalFile } from '../../../host/files/local-file';
import { withSettings } from '../../../host/programs/perl';
import { callerVariable } from '../../../host/programs/run';
import { commandForXcat } from '../../../host/programs/self';
import { runRecords, runStateDirectory } from '../../../host/run-state';
import { commandsWith } from '../../../xcat/commands';
import { xcatDirectories } from '../../../xcat/directories';
import { catalogue, type ServiceName, serviceNames } from '../catalogue';
import guardModule from './command-guard.pm';
import { flushHookFile, refusalCode } from './flush-hook';
import guardedClient from './guarded-client.pm';

// Perl that makes xCAT's programs ask xcatha before they do work that would be lost (docs/xcat.md, section 4). It is on a host from the
// set-up until the removal, so no start, stop or boot has to change it.

const perlDirectory = xcatDirectories.perl.path;
/** Loaded by xcatd, and by every program that can open xCAT's tables. */
const moduleFile = `${perlDirectory}/xCAT_schema/xcatha_guard.pm`;
/** Most clients load only Client.pm. Perl prefers a file of this name to it, so no file of xCAT's packages is changed. */
const clientFile = `${perlDirectory}/xCAT/Client.pmc`;

export const commandGuardFiles = [moduleFile, clientFile];

/** The commands that write this service's configuration. */
export function commandsConfiguring(name: ServiceName): string[] {
  return catalogue[name].generator?.before.flatMap(([command]) => command ?? []) ?? [];
}

/** `ask` runs with the name of a command or request. Any exit code but `refusalCode` lets it go on. */
export function guardModuleText(ask: readonly string[]): string {
  return withSettings(guardModule, {
    ask,
    configures_service: serviceNames.flatMap(commandsConfiguring),
    loads_client_late: commandsWith('loadsClientLate'),
    attachment_records: `${runStateDirectory()}/${runRecords.attachedData}*`,
    refusal_code: refusalCode,
    caller_variable: callerVariable,
    flush_hook: flushHookFile,
  });
}

/** The guard's files that are missing or outdated, with their text. Throws system errors. */
export function outdatedGuardFiles(): { readonly file: string; readonly text: string }[] {
  return [
    { file: moduleFile, text: guardModuleText(commandForXcat(['guard'])) },
    { file: clientFile, text: guardedClient },
  ].filter(({ file, text }) => existsSync(dirname(file)) && readLocalFile(file) !== text);
}

/** Throws system errors. */
export async function installCommandGuard(): Promise<void> {
  for (const { file, text } of outdatedGuardFiles()) await replaceFile(file, text, 0o644);
}

/** Throws system errors. */
export function removeCommandGuard(): void {
  for (const file of commandGuardFiles) removeFile(file);
}
