import { truncateText } from '../../ocf/failure';
import { redact } from '../../ocf/secrets';

/** A line of a program's output or log. */
export interface OutputLine {
  readonly text: string;
  /** The program logged it with the syslog priority "err" or higher. */
  readonly isError?: boolean;
}

/** The lines that best explain a failure, as one line without secrets. */
export interface ErrorSummary {
  readonly text: string;
  /** False if no line looked like an error, and `text` is only the last thing that the program said. */
  readonly isError: boolean;
}

/** How likely a line is to name the cause of a failure. */
const Rank = { noise: 0, summary: 1, plain: 2, likelyError: 3, error: 4, storageError: 5 } as const;

/** Input and data that programs repeat: XML, rows of tables, SQL. They may hold secrets, so they are never quoted. */
const echoedData =
  /^\s*(\d+ +)?<\/?[a-z?]|^\s*\d*\s*$|^["#]|[\x1d-\x1f]|\b(LINE \d+|STATEMENT|QUERY|CONTEXT): |Failing row contains|^[\s^-]*$/;

/** Banners and standard advice. */
const boilerplate =
  /^(Internet Systems Consortium|Copyright |All rights reserved|For info, please visit|\*\* Ignoring requests|If you think you have received|than a configuration issue|bugs on either our web page|before submitting a bug|process and the information|Please read the |don't know what to do about)/;

/** Lines that say that something failed, but not why. */
const summary =
  /^exiting\b|\bAborting$|failed!$|self-test failed|^The error was:|errors encountered|^loading configuration: |^Action '\w+' failed|error log may have more|exited with (status|exit code) \d+:?$|could not start server|^Examine the log|contains errors$|^rsync error: |Errors have occurred|Errors found during check|^Init failed|_INIT_FAIL |^Traceback |^See "systemctl/;

/** Warnings, notes, and errors that the program passes over. */
const harmless = /^\W*(warning|notice|note|info|debug|hint|detail)\b|\b(hint|warning): |\.\.\.skipping/i;

/** PostgreSQL labels these FATAL, but they end only one client's connection. */
const turnedAway = /database system is (starting up|shutting down|not yet accepting)|terminating connection/;

const storageError = /No space left on device|Disk quota exceeded|Read-only file system|\bdisk (is )?full/i;

/** An error label, a position in a configuration file, or the text of an errno. */
const error =
  /\b(ERROR|FATAL|PANIC|CRIT(ICAL)?)\b|([Ee]rror|Exception|\bfatal):|:(emerg|crit|error)\]|^\/\S+(:| line )\d+: |Syntax error|No such file or directory|Permission denied|Operation not permitted|Address already in use|Cannot assign requested address|Cannot allocate memory|Connection refused|Input\/output error/;

const likelyError =
  /\b(errors?|fail(s|ed|ure)?|cannot|can't|could not|couldn't|unable|denied|refused|invalid|unknown|unrecognized|missing|not (found|exist|running|configured))\b|^(no|usage:) /i;

/** The time, process and logger in front of a log line. Pacemaker keeps only 128 characters of an exit reason. */
const logPrefix = /^\d{4}-\d\d-\d\d[ T] ?[\d:.]+( [A-Z]{2,5}(?= \[\d))?( \[\d+\]| \d+)? +|\[kea-[^\]]*\] /g;

const maxLineLength = 240;

/**
 * Picks the error out of a program's output, for use in a message. Pass standard error first: a later output is quoted only if it
 * explains more. Returns one line without secrets; empty if there is nothing to quote.
 */
export function errorLine(...outputs: readonly string[]): string {
  return summarizeErrors(...outputs.map(outputLines)).text;
}

/** Splits output into lines, without colours and without the statement that MariaDB's client repeats between rows of dashes. */
export function outputLines(output: string): OutputLine[] {
  const plain = output.replace(/\x1b\[[\d;]*m/g, '').replace(/^-{14}\n[\s\S]*?\n-{14}$/gm, '');
  return plain.split(/[\r\n]+/).map((text) => ({ text }));
}

/**
 * Like errorLine, for lines from any source. Of several errors the first and the last are quoted: usually the first is the cause, but
 * a daemon may also log an error that it survives before the one that ends it.
 */
export function summarizeErrors(...sources: readonly (readonly OutputLine[])[]): ErrorSummary {
  let best: { rank: number; texts: string[] } = { rank: Rank.noise, texts: [] };
  for (const lines of sources.map(rankLines)) {
    const rank = lines.reduce((highest, line) => Math.max(highest, line.rank), 0);
    if (rank > best.rank) best = { rank, texts: lines.filter((line) => line.rank === rank).map(({ text }) => text) };
  }
  const isError = best.rank >= Rank.likelyError;
  const first = best.texts[0] ?? '';
  const last = best.texts.at(-1) ?? '';
  if (!isError) return { text: quote(last), isError };
  const text = first.includes(last) ? quote(first) : `${quote(first).replace(/\.$/, '')}; ${quote(last)}`;
  return { text, isError };
}

function rankLines(lines: readonly OutputLine[]): { text: string; rank: number }[] {
  // A parser shows the input that it rejects above a caret.
  const isRejectedInput = (index: number) => /^\s*\^\s*$/.test(lines[index + 1]?.text ?? '');
  const messages = lines
    .filter(({ text }, index) => !echoedData.test(text) && !boilerplate.test(text) && !isRejectedInput(index))
    .map((line) => ({ ...line, text: line.text.replace(logPrefix, '').trimEnd() }));
  return messages.map((line, index) => {
    const rank = rankOf(line);
    const continuation = rank > Rank.plain && line.text.endsWith(':') ? messages[index + 1]?.text : undefined;
    return { text: `${line.text} ${continuation ?? ''}`.trim(), rank };
  });
}

function rankOf({ text, isError = false }: OutputLine): number {
  if (storageError.test(text)) return Rank.storageError;
  if (summary.test(text) || harmless.test(text)) return Rank.summary;
  if (turnedAway.test(text)) return Rank.plain;
  if (error.test(text)) return Rank.error;
  // An indented line continues the one before it.
  if (/^\s/.test(text)) return Rank.summary;
  if (isError) return Rank.error;
  return likelyError.test(text) ? Rank.likelyError : Rank.plain;
}

/** Long lines lose their middle: a path or a list often stands between what failed and why. */
function quote(line: string): string {
  const text = redact(line).replace(/\s+/g, ' ');
  if (text.length <= maxLineLength) return text;
  return `${truncateText(text, maxLineLength - 81)}${text.slice(-81).replace(/^\S*/, '')}`;
}
