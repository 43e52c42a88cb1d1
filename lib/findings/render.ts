import { maskKeys } from '../ocf/secrets';
import { layOutCommand } from './command-layout';
import { type Message, partsOf, shortList } from './finding';
import { type ClusterShell, commandLines, type Remedy, remedySteps, withheldNote } from './remedy';

/** The width of prose where the output is no terminal. */
export const nonTerminalWidth = 100;
/** What is left of it below the title of a step. */
export const stepTextWidth = nonTerminalWidth - 15;
/** The width of a command, with its margin. It is the same on every terminal. */
const commandWidth = 100;

export interface RenderOptions {
  readonly width?: number;
  /** What precedes the summary, such as "warning: " or blanks. The other lines are aligned with its end. */
  readonly label?: string;
  readonly shell?: ClusterShell;
  /** Whether a long list is shown in full. */
  readonly allItems?: boolean;
}

/**
 * A message as lines for an administrator: the summary and the items of each part, and below them its remedy. Parts that have the same
 * remedy are followed by it once.
 */
export function render(message: Message, layout: RenderOptions = {}): string[] {
  const { label = '', width } = layout;
  if (typeof message === 'string') return wrap(message, label, width);
  const margin = ' '.repeat(label.length);
  const heading = message.parts && message.summary;
  const parts = partsOf(message);
  const remedies = parts.map(({ remedy = '' }) => JSON.stringify(remedy));
  const lines = [...new Set(remedies)].flatMap((key) => {
    const alike = parts.filter((_, at) => remedies[at] === key);
    const seen = alike.flatMap(({ evidence, summary, items = [], effect = '' }) => [
      ...wrap(summary ? `${summary}:` : evidence, heading ? margin : label, width),
      ...(layout.allItems ? items : shortList(items)).flatMap((item) => wrap(item, `${margin}- `, width)),
      ...wrap(effect, margin, width),
    ]);
    const lead = (message.severity === 'ok' ? 'note:  ' : '  to do: ').padStart(label.length);
    return [...seen, ...remedyLines(alike[0]?.remedy ?? '', { ...layout, label: lead })];
  });
  return [...(heading ? wrap(`${heading}:`, label, width) : []), ...lines];
}

/** A command has lines of its own, below the sentence that introduces it, so that it can be pasted. */
export function remedyLines(remedy: Remedy, { label = '', width, shell }: RenderOptions): string[] {
  const margin = ' '.repeat(label.length);
  const given = remedySteps(remedy);
  const steps = typeof given[0] === 'object' ? ['run', ...given] : given;
  return steps.flatMap((step, at) => {
    if (typeof step === 'string') {
      const text = typeof steps[at + 1] === 'object' ? step.replace(/[,:]?$/, ':') : step;
      return wrap(text, at === 0 ? label : margin, width);
    }
    return commandLines(step, shell).flatMap((command) => {
      const note = withheldNote(command);
      if (note) return wrap(note, margin, width);
      const isFileLine = 'command' in step && step.isFileLine;
      const lines = isFileLine ? [command] : layOutCommand(command, commandWidth - margin.length - 2);
      return lines.map((line) => `${margin}  ${line}`);
    });
  });
}

/**
 * Prose after a label. A long path stays whole, an option or our subcommand stays with the word before it, and an indented line stays as
 * it is. Keys are masked first, because some are recognised by what precedes them in their line.
 */
export function wrap(text: string, label = '', width = nonTerminalWidth): string[] {
  const room = Math.max(width - label.length, 20);
  const longest = new RegExp(`\\S.{0,${room - 1}}(?:(?<!xcatha-setup)(?= [^-])|$)|\\S+(?: -\\S*)*`, 'gs');
  return maskKeys(text)
    .split('\n')
    .flatMap((line) => (line.startsWith(' ') ? line : (line.match(longest) ?? [])))
    .map((line, at) => `${at === 0 ? label : ' '.repeat(label.length)}${line}`.trimEnd());
}
