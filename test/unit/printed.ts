import type { ClusterShell, Remedy } from '../../lib/findings/remedy';
import { render } from '../../lib/findings/render';

/** A remedy as it is printed, without its label and unwrapped: only the commands are indented. */
export function remedyLines(remedy: Remedy, shell?: ClusterShell): string[] {
  const label = 'to do: ';
  return render({ evidence: '', remedy }, { label, width: 9999, shell }).map((line) => line.slice(label.length));
}

/** Printed text with every run of white space as one blank, for a test of what is said rather than of its layout. */
export function unwrapped(text: string): string {
  return text.replace(/\s+/g, ' ');
}
