import type { ClusterShell, Remedy } from '../../lib/findings/remedy';
import { remedyLines as rendered } from '../../lib/findings/render';

/** A remedy as it is printed, without its label and unwrapped: only the commands are indented. */
export function remedyLines(remedy: Remedy, shell?: ClusterShell): string[] {
  return rendered(remedy, { width: 9999, shell });
}

/** Printed text with every run of white space as one blank, for a test of what is said rather than of its layout. */
export function unwrapped(text: string): string {
  return text.replace(/\s+/g, ' ');
}
