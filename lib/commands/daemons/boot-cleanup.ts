import { registeredUnits } from '../../cluster/state/colocated';
import { registeredParameters } from '../../cluster/state/group';
import { undoNameEdits } from '../../host/names/name-service';
import { keepOnIsolate, takeOverUnits } from '../../host/programs/owned-units';
import { disableIfEnabled, stopUnit } from '../../host/programs/units';
import { hasStateWithPrefix, runRecords } from '../../host/run-state';
import { detachPath } from '../../host/storage/attach-detach';
import type { SharedPath } from '../../host/storage/shared-path';
import { configuredSettings } from '../../inspection/facts/settings';
import { Journal } from '../../journal/journal';
import { Deadline } from '../../ocf/deadline';
import { errorText } from '../../ocf/failure';
import { type Log, noLog } from '../../ocf/log';
import { readOnDiskCib } from '../../pacemaker/access';
import { expectedDatabaseUnits } from '../../resources/database/expected-unit';
import { unitsOf } from '../../resources/services/catalogue';
import { savedFiles } from '../../resources/services/data/saved-files';
import { cleanUpNfsAtBoot } from '../../resources/services/nfs/stop';
import { unitsToDisable } from '../../resources/services/selection';
import { unitsToManage } from '../../resources/services/unit-settings';
import type { DatabaseEngine } from '../../xcat/layout';
import { activeOnlyServices } from './passive-node';

/** The boot cleanup that xcatha-tidy.service runs before anything can use xCAT's data. Returns the exit code. */
export async function runBootCleanup(say: (line: string) => void): Promise<number> {
  // Leave an interrupted set-up for it to resume or roll back.
  const journal = Journal.read();
  if (journal?.unfinished && !journal.options.retire) return 0;
  const cib = await readOnDiskCib();
  const settings = configuredSettings(cib);
  if (!settings) return 0;
  const attachments = settings.attachments.map((attachment) => ({ ...attachment, by: settings.attach }));
  const database = { engine: settings.database, unit: cib && registeredParameters(cib)?.['xcat-db']?.unit };
  const siteUnits = cib ? registeredUnits(cib).map(({ name }) => name) : [];
  const problems = await cleanUpAfterCrash(attachments, { ...noLog, warning: say }, database, siteUnits);
  for (const problem of problems) say(`not restored: ${problem}`);
  return problems.length === 0 ? 0 : 1;
}

interface ConfiguredDatabase {
  readonly engine: DatabaseEngine;
  /** The parameter `unit` of xcat-db, if it is set. */
  readonly unit?: string | undefined;
}

const cleanupMs = 20_000;
/** Each of the four agents has its record from the beginning of a start to the end of the stop. */
const startRecords = [
  runRecords.virtualAddress,
  runRecords.attachedData,
  runRecords.database,
  runRecords.startedServices,
];

/**
 * Undoes what a crash of the management node left on the local disk, as the agents' stop actions would have: host names, keys, links to the
 * shared directory and name resolution. It also puts the units back under cluster control, since that does not outlast a reboot. The shared
 * directory is not touched. Does nothing while a resource is started on this node. Returns the errors of the steps that failed.
 */
export async function cleanUpAfterCrash(
  attachments: readonly SharedPath[],
  log: Log,
  database: ConfiguredDatabase = { engine: 'sqlite' },
  siteUnits: readonly string[] = [],
): Promise<string[]> {
  if (startRecords.some(hasStateWithPrefix)) return [];
  const deadline = Deadline.in(cleanupMs);
  const places = attachments.flatMap(({ path, source }) => [path, source]);
  const works = [
    ...savedFiles.flatMap(({ restoreOwn }) => (restoreOwn ? () => restoreOwn.run({ deadline, log }) : [])),
    ...[...attachments].reverse().map((attachment) => () => detachPath(attachment, deadline, log.warning)),
    undoNameEdits,
    () => cleanUpNfsAtBoot(places, deadline),
    () => keepOnIsolate([...unitsOf('ntp'), ...siteUnits], deadline),
    // Do this now: during a takeover it is too late to reload systemd.
    async () => takeOverUnits([...unitsToManage(), ...expectedDatabaseUnits(database.engine, database.unit)], deadline),
    () => cancelStarts(deadline, log),
  ];
  const problems: string[] = [];
  for (const work of works) await work().catch((error: unknown) => problems.push(errorText(error)));
  return problems;
}

/** Disables the units that an xCAT command enabled just before a crash, or an upgrade at any time. */
async function cancelStarts(deadline: Deadline, log: Log): Promise<void> {
  const services = (await activeOnlyServices()).map((name) => ({ name, units: unitsOf(name) }));
  for (const unit of await disableIfEnabled(unitsToDisable(services), deadline)) {
    // systemd has already queued its start.
    await stopUnit(unit, deadline, 5000);
    log.warning(`${unit}: not started, and disabled at boot; the cluster manages it`);
  }
}
