import { type PlainStep, type StepIo, StepPlan } from '../../../changes/runner/step';
import { services } from '../../../cluster/configuration/resources';
import { listText, problem, toError, warning } from '../../../findings/finding';
import { remedy } from '../../../findings/remedy';
import { listeningPorts } from '../../../host/network/ports';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { restartUnit } from '../../../host/programs/units';
import { Deadline, sleep, waitUntil } from '../../../ocf/deadline';
import { errorText, Failure } from '../../../ocf/failure';
import { noLog } from '../../../ocf/log';
import { waitForIdleCluster } from '../../../pacemaker/access';
import { isUnmanaged } from '../../../pacemaker/fencing/node-state';
import { forgetFileTables } from '../../../resources/host-files/file-tables';
import { saveSite } from '../../../resources/saved-state/saved-site';
import { savedStateIn } from '../../../resources/saved-state/saved-state';
import { catalogue } from '../../../resources/services/catalogue';
import { cacheSiteTable, forgetSite, startedState } from '../../../resources/services/started-services';
import { hasXcatdOtherOptions, updateTftp } from '../../../resources/services/tftp';
import { isFlashRunning } from '../../../resources/services/xcatd/requests';
import { isXcatdStarting, tftpUnit, xcatdProblem, xcatdProcesses } from '../../../resources/services/xcatd/service';
import { siteFault } from '../../../resources/services/xcatd/site-faults';
import type { SiteTable } from '../../../xcat/client';
import { xcatdUnit } from '../../../xcat/layout';
import { endTransaction, tableCacheMs } from '../../../xcat/tables';
import { readWorkingSite } from '../../../xcat/working-site';
import type { TablesPlan } from './plan';
import type { TableReplacement } from './replacement';
import { isRunByCluster, requireServicesStay, restartIfRunByCluster, ServicesStopping } from './running-services';
import { startAdvice, statusCommand } from './start-advice';

// The last step of `restore --tables`: the running services learn of the new tables.

/** Enough for a busy xcatd to answer, or to restart, ms. */
const xcatdMs = 300_000;
/** A restart would only interrupt the commands of an xcatd that is slow, or waits for the storage. */
const waits = ['xcatd-busy', 'storage-waits', 'storage-delayed', 'storage-hung', 'timeout'];
/** The step begins again if the cluster restarts the services meanwhile. */
const mostAttempts = 3;
const restart = { command: 'systemctl restart xcatd' };
const repeatAdvice = remedy`see why with ${statusCommand}; then run this restore again to complete it`;

export const xcatdStep: PlainStep<TableReplacement> = {
  id: 'xcatd-cache',
  title: () => (isXcatdExpected() ? 'xcatd answers from the new tables' : 'the tables are ready for a start of xcatd'),

  async check({ plan }) {
    if (plan.difference.tables.length === 0 && !plan.unfinished) return StepPlan.unneeded('no table changes');
    const forXcatd = [
      ...(keepsOldRows(plan) ? ['end its open transaction, in which it would still see the former rows'] : []),
      `wait ${tableCacheMs / 1000} s for its cache to expire`,
      'send it a request, and restart it only if the former tables keep it from working',
    ];
    return StepPlan.todo(
      ...(isXcatdExpected() ? forXcatd : []),
      ...(changes('site', plan) ? ['restart TFTP if its options change'] : []),
      'print the makehosts, makedns and makedhcp that follow, without running them',
    );
  },

  async run({ context, ...io }) {
    forgetFileTables();
    const wasXcatdExpected = isXcatdExpected();
    if (!isRunByCluster('xcatd')) await waitForCluster(context, io);
    for (let attempt = 1; !(await updateServices(context, io)); attempt++) {
      if (attempt === mostAttempts) {
        const evidence = `the tables are restored, but the cluster keeps stopping ${services.name}`;
        throw toError(problem(evidence, repeatAdvice));
      }
      io.say(`waiting for the cluster, which stops or moves ${services.name}`);
      await waitForCluster(context, io);
    }
    const doesXcatdRun = isXcatdExpected();
    await context.finish();
    if (doesXcatdRun) return;
    // The next start of the resource reads the new tables.
    const evidence = `xcatd does not run, because ${services.name} is not started`;
    if (wasXcatdExpected) throw toError(problem(`the tables are restored, but ${evidence}`, await startAdvice()));
    io.warn(warning(evidence, await startAdvice()));
  },
};

/** Whether the cluster has started the resource that runs xcatd, or xcatd runs without it. */
function isXcatdExpected(): boolean {
  return isRunByCluster('xcatd') || xcatdProcesses().length > 0;
}

/** Only the end of a transition shows whether a stop was part of a move or of a restart. @throws Error if the management node has left. */
async function waitForCluster(replacement: TableReplacement, { stop }: StepIo): Promise<void> {
  await replacement.requireActive('the tables are restored');
  await waitForIdleCluster(xcatdMs, stop);
  stop.throwIfAborted();
  await replacement.requireActive('the tables are restored');
}

/** Returns false if the cluster stops the services meanwhile, or is about to. @throws Error if xcatd does not work. */
async function updateServices(replacement: TableReplacement, io: StepIo): Promise<boolean> {
  const { plan } = replacement;
  if (!isRunByCluster('xcatd')) {
    // An xcatd that was started by hand is asked, but neither restarted nor trusted with the settings for the next node.
    if (xcatdProcesses().length > 0)
      await refreshXcatd(plan).catch((error: unknown) => failForXcatd(error, replacement));
    return true;
  }
  try {
    const site = await getXcatdWorking(plan, io).catch(async (error: unknown) => {
      if (error instanceof ServicesStopping) throw error;
      await requireServicesStay(plan.pair.node);
      return failForXcatd(error, replacement);
    });
    if (changes('site', plan)) await adoptSite(site, replacement, io);
  } catch (error) {
    if (error instanceof ServicesStopping) return false;
    throw error;
  }
  if (changes('site', plan) || changes('policy', plan))
    io.say('status may report a repaired fault until the next deep monitor, for about a minute');
  return true;
}

/** In MariaDB, a transaction sees the rows as they were when it began. */
function keepsOldRows({ pair }: TablesPlan): boolean {
  return pair.database === 'mariadb';
}

/** An interrupted run may have replaced the table already. */
function changes(table: string, { difference, selection, unfinished }: TablesPlan): boolean {
  return unfinished ? selection.tables.includes(table) : difference.tables.some(({ name }) => name === table);
}

function changesTftp(plan: TablesPlan): boolean {
  if (plan.unfinished) return changes('site', plan);
  const site = plan.difference.tables.find(({ name }) => name === 'site');
  return Object.values(site?.keys ?? {}).some((keys) => keys.includes('tftpdir') || keys.includes('tftpflags'));
}

/** Returns the site settings with which xcatd has answered. @throws Failure if it does not answer; ServicesStopping. */
async function getXcatdWorking(plan: TablesPlan, io: StepIo): Promise<SiteTable> {
  const site = await refreshXcatd(plan).catch(async (error: unknown) => {
    if (!isLasting(error) || !restartHelps(error, plan)) throw error;
    const obstacle = await whyNotRestart(plan);
    if (!obstacle) return restartXcatd(errorText(error), plan, io);
    io.say(`not restarting xcatd, because ${obstacle}`);
    throw error;
  });
  if (changesTftp(plan) && hasXcatdOtherOptions(site)) await restartForTftp(plan, io);
  return site;
}

async function failForXcatd(error: unknown, replacement: TableReplacement): Promise<never> {
  const evidence = `the tables are restored, but xcatd does not work: ${errorText(error)}`;
  if (!isLasting(error)) throw toError(problem(evidence, repeatAdvice));
  // Repeating this run would not help, and its record would block the restore of another table.
  await replacement.finish();
  const advice = remedy`see why with ${statusCommand}; if xcatd still fails after the repair, restart it when that is safe: ${restart}`;
  throw toError(problem(evidence, advice));
}

function isLasting(error: unknown): error is Failure {
  return error instanceof Failure && !waits.includes(error.id);
}

/** Whether xcatd is down, or has started on rows that the restore has replaced. */
function restartHelps({ id }: Failure, plan: TablesPlan): boolean {
  const hasFormerRows = changes('site', plan) || (id === 'xcatd-denies' && changes('policy', plan));
  return hasFormerRows || xcatdProcesses().length === 0;
}

/** @throws ServicesStopping. */
async function whyNotRestart(plan: TablesPlan): Promise<string | undefined> {
  await requireServicesStay(plan.pair.node);
  const deadline = Deadline.in(xcatdMs);
  const isLeftAlone = await isUnmanaged(services.name, deadline);
  if (isLeftAlone === undefined) return `the cluster does not say whether it manages ${services.name}`;
  if (isLeftAlone) return `the cluster does not manage ${services.name} now`;
  if (isFlashRunning()) return 'rflash is running, and cutting it off can ruin a BMC';
  // xcatd may still run on better settings.
  const fault = await siteFault(savedStateIn(plan.database.directory, deadline));
  return fault?.message;
}

async function restartXcatd(reason: string, { pair }: TablesPlan, { say }: StepIo): Promise<SiteTable> {
  await requireServicesStay(pair.node);
  say(`restarting xcatd: ${reason}`);
  await restartIfRunByCluster('xcatd', xcatdUnit, () => restartUnit(xcatdUnit, Deadline.in(xcatdMs)));
  return askXcatd();
}

/** xcatd gives its own TFTP server new options only at a restart. @throws Failure if xcatd does not work afterwards. */
async function restartForTftp(plan: TablesPlan, io: StepIo): Promise<void> {
  const evidence = "xcatd's own TFTP server has other options than the site table";
  const obstacle = await whyNotRestart(plan);
  if (obstacle) {
    io.warn(warning(`${evidence}, but ${obstacle}`, remedy`restart xcatd when that is safe: ${restart}`));
    return;
  }
  await restartXcatd(evidence, plan, io);
}

async function refreshXcatd(plan: TablesPlan): Promise<SiteTable> {
  if (keepsOldRows(plan)) await endTransaction(Deadline.in(xcatdMs));
  await sleep(tableCacheMs);
  return askXcatd();
}

/** Returns the site settings if xcatd gives them, has all its processes, and listens where they say. @throws Failure. */
async function askXcatd(): Promise<SiteTable> {
  const deadline = Deadline.in(xcatdMs);
  // The monitor may have seen the repair first.
  await waitUntil(() => !isXcatdStarting(Number.POSITIVE_INFINITY), deadline, 200);
  const site = await readWorkingSite(deadline);
  const loss = xcatdProblem(site, false);
  if (loss) throw loss;
  const unused = [site.xcatdPort, site.installPort].find(
    (port) => !listeningPorts().heldBy(xcatdProcesses(), 'tcp', port),
  );
  if (unused !== undefined) throw new Failure('xcatd-child', `xcatd does not listen on tcp port ${unused}`);
  return site;
}

/** Does for the other services what a start of xcatd by the cluster does. @throws ServicesStopping; Error. */
async function adoptSite(told: SiteTable, replacement: TableReplacement, { warn }: StepIo): Promise<void> {
  const site = await saveForNextNode(told, replacement);
  const update = () => updateTftp(site, Deadline.in(xcatdMs));
  await restartIfRunByCluster('tftp', tftpUnit, update).catch((error: unknown) => warn(errorText(error)));
  for (const resource of startedState.resources()) {
    const names = servicesLeftDown(resource, site);
    if (names.length === 0) continue;
    const evidence = `the former site table has kept ${listText(names)} from starting`;
    warn(warning(evidence, remedy`restart the resource: ${{ restart: resource }}`));
  }
}

/** Returns the settings with site.master corrected. They are the shared ones if the cluster still runs the xcatd that has given them. */
async function saveForNextNode(told: SiteTable, replacement: TableReplacement): Promise<SiteTable> {
  const { pair, database } = replacement.plan;
  const deadline = Deadline.in(xcatdMs);
  await replacement.requireActive('the tables are restored');
  await requireServicesStay(pair.node);
  try {
    const { site } = await cacheSiteTable(told, { node: pair.node, deadline, log: noLog });
    await saveSite(site, savedStateIn(database.directory, deadline));
    return site;
  } finally {
    // The agent's stop may have cleaned up already, and this node's next start would use what is cached here.
    if (!isRunByCluster('xcatd')) forgetSite();
  }
}

/** The services that a start has left to other hosts, and a TFTP server that has rejected its options. */
function servicesLeftDown(resource: string, site: SiteTable): string[] {
  const { services: started = [], idle = [], site: atStart = site } = startedState.recall(resource) ?? {};
  const wereExternal = idle.filter((name) => {
    const { externalReason } = catalogue[name];
    return externalReason?.(atStart) && !externalReason(site);
  });
  const isTftpDown = started.some(({ name, units }) => name === 'tftp' && units.flatMap(unitProcesses).length === 0);
  return [...wereExternal, ...(isTftpDown ? ['tftp'] : [])];
}
