import type { Message } from '../../lib/findings/finding';
import type { ClusterShell, Remedy } from '../../lib/findings/remedy';
import { render, remedyLines as rendered } from '../../lib/findings/render';
import { joinCommandLines } from '../lab/command-lines';

/** A remedy as it is printed, without its label and unwrapped: only the commands are indented, and each is one item. */
export function remedyLines(remedy: Remedy, shell?: ClusterShell): string[] {
  return joinCommandLines(rendered(remedy, { width: 9999, shell }));
}

/** The commands of a finding as it is printed. They are indented further than the text of its "to do:". */
export function printedCommands(finding: Message): string[] {
  return joinCommandLines(render(finding)).flatMap((line) => /^ {11}(\S.*)/s.exec(line)?.[1] ?? []);
}

/** Printed text with every run of white space as one blank, for a test of what is said rather than of its layout. */
export function unwrapped(text: string): string {
  return text.replace(/\s+/g, ' ');
}
