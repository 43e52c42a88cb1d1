// The parameters of a --fence value are separated by commas. This file tells the blanks and semicolons that belong to a parameter's value
// from those that stand for a forgotten comma, or begin a comment.

/** Parameters that take a command line, whose arguments may have any form. */
const scriptKey = /_script$/i;

/** Parameters whose values have words of their own: a command line or a part of one, a machine's name, or a list of nodes. */
const freeTextKey = /(script|options|path|prompt|command)$|^(exec|filter|plug|port|pcmk_host_(list|map))$/i;

/** Parameters that take entries such as `mn1:1` or `mn1=1`, separated by semicolons. */
const mapKey = /^pcmk_(host_map|delay_base)$/;

/** Parameters that take an address or a number. */
const singleWordKey = /^(ip|ipaddr|ipport|\w+_(timeout|wait))$/i;

/** The start of a word that is hardly anything but a fence agent's or Pacemaker's parameter, even among a script's arguments. */
const commonParameter = new RegExp(
  [
    '^(ip|ipaddr|ipport|username|login|passwd|password|community|plug|lanplus|cipher|privlvl|identity_file|inet[46]_only)\\s*=',
    '^(ssl\\w*|snmp_\\w+|pcmk_\\w+|\\w+_(timeout|wait))\\s*=',
    '^method\\s*=\\s*(onoff|cycle)\\b',
    '^delay\\s*=\\s*\\d',
  ].join('|'),
);

/** Further parameters, whose names a script may well use for its own arguments. */
const otherParameter =
  /^(pass|token|secret(key)?|apikey|action|port|switch|secure|ssh|region|zone|project|filter|\w+_\w+)\s*=/;

/** Parameters that an agent's command line takes without a value. */
const switchWord = /^(lanplus|ssl(_secure|_insecure)?)$/;

/** A further parameter within a value. `start` is the position of the blank or semicolon before it. */
export interface SwallowedParameter {
  readonly start: number;
  /** A `switch` is a known name without a value. A `word` is anything else after an address or a number. */
  readonly form: 'assignment' | 'switch' | 'word';
}

/**
 * Finds the further parameters in the `written` value of `key`, where blanks separate them as for pcs and crm. `given` are the keys of the
 * whole device: a word that repeats one of them in a script is that script's argument.
 */
export function swallowedParameters(key: string, written: string, given: readonly string[]): SwallowedParameter[] {
  const unquoted = maskQuoted(written);
  const assignments = assignmentsIn(unquoted);
  const isSwallowed = (word: Assignment) =>
    scriptKey.test(key) ? isParameterInScript(word, given) : isParameterInValue(word, key);
  if (scriptKey.test(key) && endsInArgument(assignments.at(-1))) return [];
  const found = assignments
    .filter(isSwallowed)
    .map(({ before }): SwallowedParameter => ({ start: before.length - 1, form: 'assignment' }));
  return found.length > 0 ? found : wordsWithoutValue(key, unquoted);
}

/** A word of the form `name=…` in a value, with the text before it, and the text from its name on. */
export interface Assignment {
  readonly name: string;
  readonly before: string;
  readonly rest: string;
}

/** The words of the form `name=…` that follow a blank in a value that is no script. Whatever the name, a comma may be missing there. */
export function assignmentsAfterBlank(key: string, written: string): Assignment[] {
  if (scriptKey.test(key)) return [];
  return assignmentsIn(maskQuoted(written.trimStart())).filter(({ before }) => /\s$/.test(before));
}

/** Hides what is in quotes, and keeps the positions of the rest. */
function maskQuoted(written: string): string {
  return written.replace(/"[^"]*"|'[^']*'/g, (quoted) => '"'.repeat(quoted.length));
}

function assignmentsIn(unquoted: string): Assignment[] {
  return [...unquoted.matchAll(/[\s;]([A-Za-z_][\w-]*)\s*=/g)].map(({ 1: name = '', index }) => ({
    name,
    before: unquoted.slice(0, index + 1),
    rest: unquoted.slice(index + 1),
  }));
}

function isParameterInScript({ name, rest }: Assignment, given: readonly string[]): boolean {
  return commonParameter.test(rest) && !given.includes(name) && !given.includes(`${name}_script`);
}

/** Whether a plain word follows the last assignment, as in `gettab key=ipmi passwd.password`. A list of parameters does not end so. */
function endsInArgument(last: Assignment | undefined): boolean {
  if (last === undefined || freeTextKey.test(last.name)) return false;
  const [_value, ...words] = last.rest
    .slice(last.rest.indexOf('=') + 1)
    .trim()
    .split(/\s+/);
  return words.some((word) => !switchWord.test(word));
}

/** In free text, in a list of assignments (`mn1=1 mn2=2`), and after an option or a semicolon, only a known name counts. */
function isParameterInValue({ before, rest }: Assignment, key: string): boolean {
  const mayBelongToValue = freeTextKey.test(key) || /^\w[\w.-]*=|(^|\s)-[\w-]+\s+$|;$/.test(before);
  if (!mayBelongToValue || commonParameter.test(rest)) return true;
  // Nodes and their plugs have any names.
  return otherParameter.test(rest) && !/^pcmk_host_map$|^filter$/i.test(key) && !/\s-o\s+$|^-o\s+$/.test(before);
}

/** Finds the further words of a value that can only be meant as parameters, such as `lanplus` in `ip=10.0.0.11 lanplus`. */
function wordsWithoutValue(key: string, unquoted: string): SwallowedParameter[] {
  // Pacemaker accepts a blank between a number and its unit.
  if (scriptKey.test(key) || /^\s*\d+\s+(ms|msec|us|usec|s|sec|m|min|h|hr)$/i.test(unquoted)) return [];
  return [...unquoted.matchAll(/(?<=\S)\s+(\S+)/g)].flatMap(({ 1: word = '', index: start }): SwallowedParameter[] => {
    const mayBeName = word === 'ssl' && freeTextKey.test(key);
    if (switchWord.test(word) && !mayBeName) return [{ start, form: 'switch' }];
    return singleWordKey.test(key) ? [{ start, form: 'word' }] : [];
  });
}

/** A semicolon with a blank beside it, in the configuration file. One that is `unclear` is refused, because a wrong guess weakens fencing. */
export type SemicolonRole = 'value' | 'comment' | 'unclear';

/** What a semicolon means in a --fence value, given the text on both sides. */
export function semicolonRole(before: string, after: string): SemicolonRole {
  // It stands for a comma, and is refused as such.
  if (/^\s*[A-Za-z_][\w-]*\s*=/.test(after)) return 'value';
  const [, key = '', value = ''] = /.*(?:(?<!\\),|^[^:]*:)\s*([\w-]+)\s*=(.*)$/.exec(before) ?? [];
  const followsBlank = /\s$/.test(before);
  if (scriptKey.test(key)) return !followsBlank || isNextCommand(value, after) ? 'value' : 'unclear';
  if (key === 'pcmk_host_list') return !followsBlank || /^\s*[\w.-]+\s*([;,]|$)/.test(after) ? 'value' : 'unclear';
  if (mapKey.test(key) && /^\s*([\w.-]+[:=]\S|$)/.test(after)) return 'value';
  const hasMoreParameters = /,\s*[\w-]+\s*=/.test(after);
  if (hasMoreParameters) return freeTextKey.test(key) ? 'value' : 'unclear';
  return followsBlank ? 'comment' : 'unclear';
}

function isNextCommand(script: string, after: string): boolean {
  const onlyPrepares = /(^|;)\s*(\.|source|cd|export)\s[^;]*$/.test(script);
  return onlyPrepares || /^\s*\.{0,2}\/|[=$|]|\s--?\w/.test(after);
}
