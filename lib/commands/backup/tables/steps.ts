import { type PlainStep, StepPlan } from '../../../changes/runner/step';
import { ageText, shortListText } from '../../../findings/finding';
import { type Remedy, remedy, remedyText } from '../../../findings/remedy';
import { remedyLines, stepTextWidth, wrap } from '../../../findings/render';
import { shellWord } from '../../../host/programs/shell-word';
import { recordsDirectory } from '../../../xcat/layout';
import { nodeRange, splitNodeRanges } from '../../../xcat/node-range';
import { restoreTablesCommand } from '../../check/unfinished-restore';
import { type Difference, rowChanges, type TableDifference } from './difference';
import { fileAdvice, keyChangeLines } from './generated-files';
import type { TablesPlan } from './plan';
import type { TableReplacement } from './replacement';
import { readable } from './rows';
import { isPartial } from './selection';
import { xcatdStep } from './xcatd-step';

/** After this time Perl's driver for SQLite gives up a write, and xCAT may not report that. */
const writerPatienceMs = 30_000;

const saveStep: PlainStep<TableReplacement> = {
  id: 'save-tables',
  title: () => 'the present tables are saved',

  async check({ plan }) {
    if (plan.difference.tables.length === 0) return StepPlan.unneeded('no table changes');
    return StepPlan.todo(
      ...(plan.missing.length > 0 ? [`create the missing tables: ${shortListText(plan.missing)}`] : []),
      'lock the tables that differ; a command that writes to one waits until they are replaced',
      `copy all tables to ${recordsDirectory(plan.database.directory)}/kept, so that this can be undone`,
    );
  },

  async run({ context, stop, say, warn }) {
    await context.lock(stop);
    say(`saved in ${await context.save(stop)}`);
    for (const one of context.lateWarnings) warn(one);
  },
};

const replaceStep: PlainStep<TableReplacement> = {
  id: 'replace-tables',
  title: ({ plan }) =>
    `xCAT has the ${isPartial(plan.selection.only) ? 'selected rows' : 'tables'} of the backup, which is ${backupAge(plan)} old`,

  async check({ plan }) {
    if (plan.difference.tables.length === 0) return StepPlan.done('none differs');
    return StepPlan.todo(
      ...describeChanges(plan, plan.difference),
      ...keyChangeLines(plan),
      ...entryRemovalLines(plan),
    );
  },

  async run({ context, say, warn }) {
    await context.replace();
    if (context.lockedMs > writerPatienceMs)
      warn(
        `the tables were locked for ${ageText(context.lockedMs / 1000)}: repeat xCAT commands that changed them meanwhile`,
      );
    // As lines that stay: an unattended run shows no plan.
    for (const line of describeChanges(context.plan, context.difference)) say(line);
  },
};

/** The steps of `restore --tables`. */
export const tablesSteps: readonly PlainStep<TableReplacement>[] = [saveStep, replaceStep, xcatdStep];

function backupAge({ backup }: TablesPlan): string {
  return ageText(Math.max(0, Date.now() - Date.parse(backup.created)) / 1000);
}

function describeChanges({ restored }: TablesPlan, difference: Difference): string[] {
  const { tables, returningNodes, disappearingNodes, changingNodes, changingGroups } = difference;
  const lines = [
    `nodes that return: ${nodesText(returningNodes)}`,
    `nodes that disappear: ${nodesText(disappearingNodes)}`,
    `nodes that change, other than in their status: ${nodesText(changingNodes)}`,
    ...(changingGroups.length > 0 ? [`groups whose own rows change: ${nodesText(changingGroups)}`] : []),
    ...tables.flatMap(tableLines),
    ...restored.corrections,
  ];
  return lines.flatMap((text) => wrap(text, '', stepTextWidth));
}

function nodesText(names: readonly string[]): string {
  return names.length === 0 ? 'none' : `${nodeRange(names)} (${names.length})`;
}

/** Values are never shown, because any table may have a password. */
function tableLines({ name, presentRows, counts, keys }: TableDifference): string[] {
  const countsText = rowChanges.map((change) => `${counts[change]} ${change}`).join(', ');
  return [
    `table ${name}: ${countsText} (${presentRows} ${presentRows === 1 ? 'row' : 'rows'} before)`,
    ...rowChanges
      .filter((change) => keys[change].length > 0)
      .map((change) => `${change} in ${name}: ${keys[change].toSorted().join(', ')}`),
  ];
}

function nodeCommands(programs: readonly string[], nodes: readonly string[]): Remedy {
  const ranges = splitNodeRanges(nodes);
  return programs.flatMap((program) => ranges.map((range) => ({ command: `${program} ${shellWord(range)}` })));
}

/** The nodes that disappear, except for those whose entries in /etc/hosts and DNS the pair needs. */
function nodesWithObsoleteEntries({ difference, ownNodes }: TablesPlan): string[] {
  const own = ownNodes.map(readable);
  return difference.disappearingNodes.filter((node) => !own.includes(node));
}

/** xCAT's commands accept only nodes that are defined, so their entries cannot be removed after the restore. */
function entryRemovalLines(plan: TablesPlan): string[] {
  const nodes = nodesWithObsoleteEntries(plan);
  if (nodes.length === 0) return [];
  const commands = nodeCommands(['makedhcp -d', 'makedns -d', 'makehosts -d'], nodes);
  const advice = remedy`to take the nodes that disappear out of DHCP, DNS and /etc/hosts, first run ${commands}`;
  // A command may be continued on the next line, so the lines are one item of the plan.
  return [remedyLines(advice, { width: stepTextWidth }).join('\n')];
}

/** What the administrator does after a run, and how to undo it. */
export function closingAdvice(replacement: TableReplacement): Remedy {
  const { plan } = replacement;
  const withheld = [...plan.restored.withheldNodes].map(readable);
  const outdatedNodes = [...replacement.outdatedNodes].filter((node) => !withheld.includes(node));
  const updates = nodeCommands(['makehosts', 'makedns', 'makedhcp'], outdatedNodes);
  const obsolete = nodesWithObsoleteEntries(plan);
  const forFiles = [
    // makedns and makedhcp fail for every node until the servers have the right key.
    fileAdvice(replacement.settings, plan),
    outdatedNodes.length > 0
      ? remedy`/etc/hosts, DNS and DHCP have not changed; to update the restored nodes there, run ${updates}`
      : '',
    obsolete.length > 0
      ? `any entries of the nodes that disappeared are still in /etc/hosts, DNS and DHCP: ${nodesText(obsolete)}`
      : '',
  ];
  return [
    remedyText(forFiles) === '' ? 'no restored node needs makehosts, makedns or makedhcp' : forFiles,
    undoAdvice(replacement),
  ];
}

function undoAdvice({ plan, resumed, undoCopy }: TableReplacement): Remedy {
  const ofInterrupted = resumed?.copy
    ? remedy`to go back to the tables from before the interrupted run, run ${restoreTablesCommand(resumed.copy, plan.selection.only)}`
    : '';
  if (plan.difference.tables.length === 0) return ofInterrupted;
  if (undoCopy === undefined)
    return [
      ofInterrupted,
      'the replaced tables are saved, but cannot be put back, because xCAT would not work with them',
    ];
  return [
    ofInterrupted,
    remedy`to undo ${resumed ? 'only this run' : 'this restore'}, run ${restoreTablesCommand(undoCopy, plan.selection.only)}`,
  ];
}
