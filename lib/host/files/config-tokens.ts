// The tokens that the configurations of BIND, ISC dhcpd and Kea have in common, and edits that leave all other bytes as they are.

/** A word, a quoted string, a punctuation mark, or one of Kea's `<?include "FILE"?>`. */
export interface Token {
  readonly text: string;
  readonly path: string;
  readonly start: number;
  readonly end: number;
}

/** The new text for a range of a file. */
export type Edit = Token;

const comment = /#[^\n]*|\/\/[^\n]*|\/\*[\s\S]*?(?:\*\/|$)/;
const quoted = /"[^"\\]*(?:\\[\s\S][^"\\]*)*"?/;
const directive = /<\?\s*include\s*"[^"]*"\s*\?>/;
/** A word may have colons and single slashes, as addresses and networks do. */
const word = /(?:::|[\w.*-])[\w.:*-]*(?:\/\w[\w.-]*)*/;
const commonSyntax = new RegExp(`${comment.source}|(${quoted.source}|${directive.source}|${word.source}|\\S)`, 'g');

/** The tokens of one file, without its comments. The first group of `syntax` matches a token. */
export function* tokenize(content: string, path = '', syntax = commonSyntax): Generator<Token> {
  for (const { 1: text, index } of content.matchAll(syntax))
    if (text !== undefined) yield { text, path, start: index, end: index + text.length };
}

/** The repetition is limited, because each one takes room on the stack of the regular expression. */
const withoutBrackets = new RegExp(`(?:[^"#/[\\]]+|${quoted.source}|${comment.source}|/){0,1000}`, 'y');

/** The position of the `]` of a list whose entries begin at `from`, or else the end of the text. Much faster than reading its tokens. */
export function endOfList(content: string, from: number): number {
  let depth = 1;
  for (let at = from; at < content.length;) {
    withoutBrackets.lastIndex = at;
    withoutBrackets.test(content);
    at = withoutBrackets.lastIndex;
    if (content[at] === ']' && --depth === 0) return at;
    if (content[at] === '[') depth++;
    if (content[at] === '[' || content[at] === ']') at++;
  }
  return content.length;
}

export function isQuoted(token: Token | undefined): boolean {
  return token?.text.startsWith('"') ?? false;
}

/** The text of a token without its quotes; empty if there is no token. */
export function unquoted(token: Token | undefined): string {
  return (isQuoted(token) ? token?.text.slice(1, -1) : token?.text) ?? '';
}

/** Returns no edit if the token has that text already. */
export function replaceToken(token: Token, text: string): Edit[] {
  return text === token.text ? [] : [{ ...token, text }];
}

/** Replaces what is between the quotes of a string. */
export function replaceQuoted(token: Token, text: string): Edit[] {
  return text === unquoted(token) ? [] : replaceToken(token, `"${text}"`);
}

export function insertAfter({ path, end }: Token, text: string): Edit {
  return { text, path, start: end, end };
}

/** Removes a token with the blanks before it. A line end stays, because it may end a comment. */
export function removeToken(token: Token, content: string): Edit {
  let { start } = token;
  while (content[start - 1] === ' ' || content[start - 1] === '\t') start--;
  return { ...token, start, text: '' };
}

/** Applies edits to one file. Those of a file that is included several times are repeated, and count once. */
export function applyEdits(content: string, edits: readonly Edit[]): string {
  const pieces: string[] = [];
  let last: Edit | undefined;
  for (const edit of edits.toSorted((one, other) => one.start - other.start || one.end - other.end)) {
    if (edit.start === last?.start && edit.end === last.end) continue;
    pieces.push(content.slice(last?.end ?? 0, edit.start), edit.text);
    last = edit;
  }
  pieces.push(content.slice(last?.end ?? 0));
  return pieces.join('');
}
