import type { Command } from 'commander';
import { awaitJoin } from '../../cluster/state/joining';
import { adviceText, distinct, type Finding, partsOf, severities, withoutRepeats } from '../../findings/finding';
import { localClusterShell } from '../../findings/remedy';
import { render, wrap } from '../../findings/render';
import { valueIfKnown } from '../../inspection/fact';
import { maskKeys } from '../../ocf/secrets';
import {
  allChecks,
  type CheckFacts,
  type CheckResult,
  checkGroups,
  gatherSiteFacts,
  runChecks,
  worstExitCode,
} from '../check/inspect';
import { briefDifferences, isDifference } from './check-differences';
import { addReadOnlyCommand } from './command';
import { coloured, print, printToStderr, proseWidth, standardTerminal, type Terminal } from './terminal';

const exitCodes = `
Exit codes: 0 all checks passed or do not apply to this node; 1 a warning, or a check with an unknown result;
2 a problem; 3 nothing was checked (not root, or wrong options). docs/checks.md explains every check.`;

/** Adds `check`, which tests this node and the pair against every rule and changes nothing. */
export function addCheckCommand(program: Command): void {
  const description = 'check this node, the cluster and the shared data; changes nothing';
  addReadOnlyCommand(program, 'check', description, exitCodes, async ({ json, all, verbose }, ids) => {
    const wrong = ids.find((id) => !allChecks.some((one) => one.id === id));
    if (wrong !== undefined) throw new Error(`there is no check "${wrong}": xcatha-setup check --all lists the ids`);
    await awaitJoin(printToStderr);
    const facts = await gatherSiteFacts();
    const results = runChecks(facts).filter(({ id }) => ids.length === 0 || ids.includes(id));
    const terminal = standardTerminal(process.stdout);
    const shown = verbosityOf({ all, verbose: verbose || ids.length > 0 });
    const text = json ? resultsAsJson(results, facts) : describeResults(withAdvice(results, facts), terminal, shown);
    print(maskKeys(text));
    return worstExitCode(results.map(({ severity }) => severity));
  }).argument('[id...]', 'a check to show in full, instead of all that have found something');
}

function verbosityOf({ all, verbose }: Record<'all' | 'verbose', boolean | undefined>): Verbosity {
  if (verbose) return 'evidence';
  return all ? 'all' : 'found';
}

/** Prepares findings for output, with each remedy written for this node's cluster shell. */
export function withAdvice<T extends Finding>(findings: readonly T[], { tools }: CheckFacts) {
  const shell = localClusterShell((name) => valueIfKnown(tools)?.[name]);
  return findings.map((one) => ({
    ...one,
    state: one.severity,
    advice: adviceText(one, shell),
    shell,
  }));
}

type Row = ReturnType<typeof withAdvice<CheckResult>>[number];

export const colours = { ok: 'green', skipped: 'dim', unknown: 'yellow', warning: 'yellow', problem: 'red' } as const;

/** The length of the longest id. */
const idWidth = 22;
const foundLabel = '           found: ';

/** Which checks are listed: `found`, those that have something to report; `all`; or `evidence`, all with their evidence. */
export type Verbosity = 'found' | 'all' | 'evidence';

/** What fits on a terminal of 24 lines, with the prompt. */
const screenLines = 23;

/**
 * Formats the results as text, by group, with evidence and advice for each fault, and a summary line. If what was found does not fit on one
 * screen, the differences between the hosts are only listed.
 */
export function describeResults(results: readonly Row[], terminal: Terminal, shown: Verbosity): string {
  const textWith = (isBrief: (result: Row) => boolean): string => {
    const lines = Object.entries(checkGroups).flatMap(([group, [heading]]) => {
      const own = results
        .filter((result) => result.group === group && (shown !== 'found' || hasFound(result)))
        .map((result) => withReferences(result, results));
      if (own.length === 0) return [];
      return [
        coloured(terminal, 'bold', heading),
        ...own.filter((result) => !isBrief(result)).flatMap((result) => resultLines(result, terminal, shown)),
        ...briefDifferences(
          own.filter(isBrief),
          (state) => coloured(terminal, colours[state], state.padEnd(8)),
          proseWidth(terminal),
        ),
      ];
    });
    return [...lines, ...(lines.length > 0 ? [''] : []), summary(results, terminal)].join('\n');
  };
  const whole = textWith(() => false);
  return `${shown === 'found' && whole.split('\n').length > screenLines ? textWith(isDifference) : whole}\n`;
}

/** Replaces each part that another check reports with a reference to that check. */
function withReferences(result: Row, all: readonly Row[]): Row {
  const faults = all.filter(({ state }) => state === 'warning' || state === 'problem');
  const ownParts = (one: Row) => partsOf(one).filter(({ sameAs }) => !sameAs);
  const parts = partsOf(result).map((part) => {
    const saysIt = (one: Row) => withoutRepeats([part], ownParts(one)).length === 0;
    const first = faults.find(({ id }) => id === part.sameAs) ?? faults.find(saysIt) ?? result;
    return first === result ? part : { severity: part.severity, evidence: `see ${first.id}` };
  });
  if (parts[0] === result) return result;
  const once = reasonDeduplicator([]);
  return { ...result, parts: distinct(parts).map((part) => ({ ...part, evidence: once(part.evidence) })) };
}

/** Returns a function that leaves only the id of an exit reason that it has seen before, or that is in one of the `notes`. */
export function reasonDeduplicator(notes: readonly Finding[]): (text: string) => string {
  const said = notes.map(({ evidence }) => evidence);
  return (text) => {
    const [reason, id] = /(\[[a-z-]+\]) .*/.exec(text) ?? [];
    const isRepeated = reason && said.some((one) => one.includes(reason));
    said.push(text);
    return isRepeated ? text.replace(reason, `${id} as above`) : text;
  };
}

function hasFound({ state, advice }: Row): boolean {
  return (state !== 'ok' && state !== 'skipped') || advice !== '';
}

function resultLines(result: Row, terminal: Terminal, shown: Verbosity): string[] {
  const { id, title, state, shell, details = [] } = result;
  const width = proseWidth(terminal);
  const allItems = shown !== 'found';
  const label = state.padEnd(8);
  const claim = state === 'ok' ? title : `expected: ${title}`;
  const heading = wrap(claim, `  ${label} ${id.padEnd(idWidth)} `, width).join('\n');
  const line = heading.replace(label, coloured(terminal, colours[state], label));
  if (!hasFound(result) && shown !== 'evidence') return [line];
  return [
    line,
    ...render(result, { width, label: foundLabel, shell, allItems }),
    ...(allItems ? details.flatMap((text) => wrap(text, '- '.padStart(foundLabel.length + 2), width)) : []),
  ];
}

function summary(results: readonly Row[], terminal: Terminal): string {
  const counts = [...severities].reverse().flatMap((state) => {
    const count = results.filter((result) => result.state === state).length;
    return count === 0 ? [] : [coloured(terminal, colours[state], `${count} ${state}`)];
  });
  return `${results.length} checks: ${counts.join(', ')}`;
}

/** Formats the results as a JSON array. The keys and their order must not change. */
export function resultsAsJson(results: readonly CheckResult[], facts: CheckFacts): string {
  const keys = ['id', 'group', 'state', 'evidence', 'advice'];
  return `${JSON.stringify(withAdvice(results, facts), keys, 2)}\n`;
}
