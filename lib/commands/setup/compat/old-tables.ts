import { type RemovalContext, StepPlan } from '../../../changes/runner/step';
import { readLocalFile } from '../../../host/files/local-file';
import { stopUnit } from '../../../host/programs/units';
import { databaseContext, startXcatd, stopXcatd } from '../../../local-services';
import { Deadline } from '../../../ocf/deadline';
import { databaseFor } from '../../../resources/database/engines';
import type { OriginalServerState } from '../../../resources/database/provision';
import { provisionerFor } from '../../../resources/database/provisioners';
import { cfglocFile } from '../../../xcat/cfgloc';
import { type DatabaseEngine, xcatdUnit } from '../../../xcat/layout';
import { type AttributeChange, restoreAttribute } from '../../../xcat/tables';
import { putCfgloc } from '../steps/database';

/**
 * Earlier releases changed the first node's local xCAT before copying it. If the data goes to another node, a removal must undo those
 * changes.
 */

const databaseUndoMs = 1_800_000;
const changeMs = 120_000;

/** What those releases recorded in the journal about changed attributes. */
interface OldAttributes {
  readonly database: DatabaseEngine;
  readonly changed: readonly AttributeChange[];
}

/** What those releases recorded in the journal about a database migration. */
interface OldDatabase {
  readonly engine: DatabaseEngine;
  /** The engine before the migration. Current journals lack this field. */
  readonly from?: DatabaseEngine;
  readonly server: OriginalServerState & { readonly ran: boolean };
  /** The previous cfgloc without its password; null if there was none. */
  readonly cfgloc: string | null;
  readonly created: boolean;
  readonly hosts?: readonly string[];
}

function oldMemos({ journal }: RemovalContext): { readonly attributes?: OldAttributes; readonly moved?: OldDatabase } {
  const attributes = journal.pastMemo<OldAttributes>('attributes');
  const moved = journal.pastMemo<OldDatabase>('database');
  return { ...(attributes?.changed && { attributes }), ...(moved?.from && { moved }) };
}

/** Returns the units that an earlier release started for the set-up and left running. */
export function unitsLeftByOldSetup(context: RemovalContext): string[] {
  const { server } = oldMemos(context).moved ?? {};
  return [
    ...(context.journal.pastMemo<{ readonly started: boolean }>('xcat')?.started ? [xcatdUnit] : []),
    ...(server && !server.ran && !context.takesData ? [server.unit] : []),
  ];
}

export function checkOldTables(context: RemovalContext): StepPlan {
  const { attributes, moved } = oldMemos(context);
  const changed = attributes?.changed ?? [];
  if (changed.length === 0 && !moved) return StepPlan.unneeded('its local tables were not changed');
  return StepPlan.todo(
    ...(moved ? [`restore ${cfglocFile} and ${moved.engine}`] : []),
    ...changed.map(({ attribute, found }) => `${attribute}=${found || '(empty)'}`),
  );
}

export async function restoreOldTables(context: RemovalContext): Promise<void> {
  const { attributes, moved } = oldMemos(context);
  if (moved) await restoreOldDatabase(moved);
  if (!attributes || attributes.changed.length === 0) return;
  await startXcatd(attributes.database);
  for (const one of attributes.changed) await restoreAttribute(one, Deadline.in(changeMs));
  await stopXcatd();
}

/** Switches xCAT back to its old tables, which the migration only read. @throws Failure `unit-*`, `db-*`. */
async function restoreOldDatabase(known: OldDatabase): Promise<void> {
  await stopXcatd();
  // The journal never stores the password, so take it from the current file, where it has not changed.
  const [, , ...password] = (readLocalFile(cfglocFile) ?? '').split('|');
  const { cfgloc, engine, server, from = 'sqlite' } = known;
  await putCfgloc(cfgloc?.includes('|') ? [cfgloc, ...password].join('|') : cfgloc);
  const deadline = Deadline.in(databaseUndoMs);
  const provision = provisionerFor(engine);
  if (known.hosts) await provision?.close(server, known.hosts, deadline);
  if (known.created && provision) {
    await provision.start(server, deadline);
    await provision.drop(deadline);
    await provision.close(server, [], deadline);
  }
  if (!server.ran) await stopUnit(server.unit, deadline, databaseUndoMs / 10);
  await databaseFor(from).start(databaseContext());
}
