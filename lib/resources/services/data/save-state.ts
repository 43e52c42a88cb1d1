import { syncFile } from '../../../host/files/atomic-file';
import { hostsFile } from '../../../host/names/hosts-file';
import { Deadline } from '../../../ocf/deadline';
import { errorText, succeeds } from '../../../ocf/failure';
import { attachedDataSets } from '../../../xcat/attached-data';
import type { SiteTable } from '../../../xcat/client';
import { recordMakehostsLines } from '../../saved-state/hosts-entries';
import { openSavedState } from '../../saved-state/saved-state';
import { dropSupersededLines } from '../../saved-state/superseded-lines';
import { flushSharedData } from '../../shared-data/flush';
import type { ServiceName } from '../catalogue';
import { toServiceNames } from '../selection';
import { readStartedState, type StartedState, startedState } from '../started-services';
import { restoreClusterHostLines, restoreVirtualNames } from './cluster-names';
import { hostDirectoriesInUse } from './host-data';
import { type ActiveNode, saveStateFiles } from './saved-files';
import { fileStamps, recordAsSaved } from './watched-files';

const saveLimitMs = 100_000;
const commandDelayLimitMs = 10_000;
/** After this long without a change, a script has probably finished writing /etc/hosts, ms. */
const quietMs = 1000;

/**
 * Saves files of the saved state that have changed, for the next node. Run by xcatha-carry.service. systemd ignores changes while that
 * runs, so the save is repeated until there has been none during it. Returns the exit code.
 */
export async function saveChanges(say: (line: string) => void): Promise<number> {
  const deadline = Deadline.in(saveLimitMs);
  const timeToRepeat = deadline.within(saveLimitMs / 2);
  for (;;) {
    const node = await activeNode(deadline);
    if (!node) return 0;
    const stamps = fileStamps();
    await updateHosts(node.site, timeToRepeat, say);
    // The monitor of xcat-vip reports a name that stays missing.
    await succeeds(restoreVirtualNames(quietMs, timeToRepeat));
    await saveStateFiles('changed', node);
    recordAsSaved(stamps);
    if (fileStamps() === stamps || timeToRepeat.passed()) return 0;
  }
}

/** makedns and makedhcp wait for this, so that they do not find both the old and the new address of a name. */
export async function updateHostsBeforeCommand(say: (line: string) => void): Promise<void> {
  const resource = restoredResource();
  if (resource) await updateHosts(resource.site, Deadline.in(commandDelayLimitMs), say);
}

/** Removes the restored lines that an edit has replaced. A failure is reported through `say`, and prevents nothing else. */
async function updateHosts(site: SiteTable, deadline: Deadline, say: (line: string) => void): Promise<void> {
  try {
    await dropSupersededLines(site, deadline, say);
  } catch (error) {
    say(`${hostsFile} may have outdated lines: ${errorText(error)}`);
  }
}

/** Saves the latest edits, so that a backup of the saved state has them. @throws as saveStateFiles. */
export async function saveBeforeBackup(): Promise<void> {
  const node = await activeNode(Deadline.in(saveLimitMs));
  if (node) await saveStateFiles('backup', node);
}

/** Returns this node, if it has restored the saved state and still owns it. @throws Failure `storage-*`. */
async function activeNode(deadline: Deadline): Promise<ActiveNode | undefined> {
  const resource = restoredResource();
  const savedState = resource && (await openSavedState(resource.node, deadline));
  return savedState && { site: resource.site, services: serviceNamesHere(), savedState };
}

/**
 * Flushes everything that an xCAT command has written, so that it survives a power cut. The command waits for this (flush-hook.ts). Reports
 * a failure through `say`, and returns the exit code.
 */
export async function flushAfterCommand(say: (line: string) => void, command: string | undefined): Promise<number> {
  try {
    // The command has done its work, and `check` names a link that stays.
    if (command === 'copycds') await succeeds(copyLinkedIsos());
    await flushSharedData();
    // During a stop, the agent saves the local files.
    const resource = restoredResource();
    if (!resource) return 0;
    const savedState = await openSavedState(resource.node, Deadline.in(saveLimitMs));
    if (!savedState) throw new Error('this node no longer owns the shared data');
    if (command === 'makehosts') {
      // Lines that are not recorded merely stay on this host after a stop.
      await succeeds(recordMakehostsLines());
      await restoreClusterHostLines(savedState.deadline);
    }
    await succeeds(restoreVirtualNames(0, savedState.deadline));
    await saveStateFiles('command', { site: resource.site, services: serviceNamesHere(), savedState });
    // This node needs its own entries when it boots again.
    syncFile(hostsFile);
    return 0;
  } catch (error) {
    say(errorText(error));
    return 1;
  }
}

async function copyLinkedIsos(): Promise<void> {
  const { copyIso, isosOnHost } = await import('../../../xcat/files/linked-isos.js');
  for (const { directory, attachments } of attachedDataSets()) {
    const paths = attachments.map(({ path }) => path);
    for (const iso of isosOnHost(directory, paths)) await succeeds(copyIso(iso));
  }
}

/** The resource that has restored the saved state on this node. */
function restoredResource(): StartedState | undefined {
  const own = startedState.resources().find((resource) => startedState.recall(resource)?.hostsRestored);
  return own === undefined ? undefined : readStartedState(own);
}

/** The services whose files on this node are the management node's. */
function serviceNamesHere(): ServiceName[] {
  const states = startedState.all();
  return states
    .flatMap(({ services, idle = [] }) => [...toServiceNames(services), ...idle])
    .filter((name) => hostDirectoriesInUse(name, states).length === 0);
}
