import { registeredParameters } from '../../cluster/state/group';
import { readClusterStatus } from '../../cluster/state/status';
import { lockHolder } from '../../host/lock';
import { holdsPackageLock } from '../../host/packages';
import { allProcesses, ancestors, programName } from '../../host/programs/processes';
import { locks } from '../../host/run-state';
import { Deadline } from '../../ocf/deadline';
import { openLog } from '../../ocf/log';
import { readOnDiskCib } from '../../pacemaker/access';
import { commandsUsingFiles, fileRefusal } from '../../resources/host-files/commands';
import { readReport, settleInChild } from '../../resources/host-files/report';
import { serviceResources, surelyRequested } from '../../resources/services/required/managed-services';
import { startedState } from '../../resources/services/started-services';
import { prepareForCommand } from '../../resources/services/xcatd/before-command';
import { commandsConfiguring } from '../../resources/services/xcatd/command-guard';
import { commandsReadingHosts, refusalCode } from '../../resources/services/xcatd/flush-hook';
import { dataSetInUse } from '../../xcat/attached-data';
import { isPassive } from './passive-node';

const clusterAnswerMs = 5000;
const settleMs = 20_000;

/** Decides whether a command of xCAT may run on this host. If not, says why, and returns `refusalCode`. `words` are its options. */
export async function admitCommand(
  command: string,
  isInXcatd: boolean,
  say: (line: string) => void,
  words: readonly string[] = [],
): Promise<number> {
  const refusal = dataSetInUse() ? await refusalIfActive(command, words) : await refusalIfPassive(isInXcatd);
  if (refusal === undefined) return 0;
  say(refusal);
  return refusalCode;
}

/** xCAT's installer, go-xcat, tests xcatd after the package manager has ended. */
function isInstalling(pid: number): boolean {
  return programName(pid) === 'go-xcat' || holdsPackageLock(pid);
}

/** An upgrade of xCAT and xcatha-setup may use this host's own data. They start xcatd through systemd, so it is not their descendant. */
async function refusalIfPassive(isInXcatd: boolean): Promise<string | undefined> {
  const callers = isInXcatd ? allProcesses() : ancestors();
  if ((isInXcatd && isSetupRunning()) || callers.some(isInstalling) || !(await isPassive())) return undefined;
  const status = await readClusterStatus({ deadline: Deadline.in(clusterAnswerMs) }).catch(() => undefined);
  const advice = status?.activeNode
    ? `the active node is ${status.activeNode}`
    : 'xcatha-setup status shows whether another node is active';
  return `this host is passive, and its own data is not that of the management node; ${advice}`;
}

/** The administrator may have just settled the file. */
async function unsettledFileRefusal(command: string, words: readonly string[]): Promise<string | undefined> {
  if (!fileRefusal(command, words, readReport())) return undefined;
  await settleInChild('save', Deadline.in(settleMs));
  return fileRefusal(command, words, readReport());
}

async function refusalIfActive(command: string, words: readonly string[]): Promise<string | undefined> {
  if (commandsUsingFiles.includes(command)) return unsettledFileRefusal(command, words);
  if (!commandsReadingHosts.includes(command)) return stoppedResourceRefusal(command);
  const log = openLog(`xcatha-carry[${process.pid}]`, { HA_LOGFACILITY: 'daemon' });
  const refusal = await prepareForCommand(log.info);
  await log.flush();
  return refusal ?? stoppedResourceRefusal(command);
}

/**
 * While a resource is stopped, its services' files are this host's own, which its start replaces with the shared ones. Without
 * xcat-services, /etc/hosts also lacks the nodes.
 */
async function stoppedResourceRefusal(command: string): Promise<string | undefined> {
  const stopped = serviceResources.filter((id) => !startedState.resources().includes(id));
  if (stopped.length === 0 || isSetupRunning()) return undefined;
  const cib = await readOnDiskCib();
  const parameters = (cib && registeredParameters(cib)) ?? {};
  const isNeeded = (id: string) =>
    (id === 'xcat-services' && commandsReadingHosts.includes(command)) ||
    surelyRequested(parameters[id]).flatMap(commandsConfiguring).includes(command);
  const resource = stopped.find((id) => id in parameters && isNeeded(id));
  return resource && `${resource} is stopped, so the result would be lost or incomplete; start that resource first`;
}

function isSetupRunning(): boolean {
  return lockHolder(locks.setup) !== undefined;
}
