import { findProcesses } from '../host/programs/process-search';
import { configurationDirectory } from './layout';

/** Finds processes of this host's xCAT by their command line. An xCAT in a container has its own configuration directory, and is left out. */
export function findXcatProcesses(matches: (commandLine: string) => boolean): number[] {
  return findProcesses(matches, configurationDirectory);
}
