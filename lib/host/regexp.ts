/** A pattern that matches exactly this text, in JavaScript and as a POSIX extended regular expression. */
export function escapeRegExp(text: string): string {
  return text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');
}
