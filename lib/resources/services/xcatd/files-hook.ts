import { withSettings } from '../../../host/programs/perl';
import { recordFile, runFiles, runRecords } from '../../../host/run-state';
import { commandsUsingFiles } from '../../host-files/commands';
import { fileTables } from '../../host-files/file-tables';
import filesHook from './files-hook.pm';

/** Perl for the module that xCAT's programs load, about the files that move with the management node. */
export function filesHookText(): string {
  return withSettings(filesHook, {
    uses_files: commandsUsingFiles,
    names_files: fileTables,
    unsettled_record: recordFile(runRecords.unsettledFiles),
    mark_prefix: runFiles.changedTable(''),
  });
}
