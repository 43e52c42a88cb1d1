import type { Token } from './config-tokens';

/** A statement of BIND, ISC dhcpd or conserver: words, then a semicolon or a block in braces. */
export interface Statement {
  /** The first token, and its text in lower case. */
  readonly first: Token;
  readonly keyword: string;
  /** The tokens between the keyword and the semicolon or block. */
  readonly values: Token[];
  readonly parent: Statement | undefined;
  /** The opening brace, and the statements in the block. */
  open?: Token;
  readonly body: Statement[];
  /** The final semicolon or closing brace. */
  last?: Token;
}

/**
 * Yields the statements at all depths, in the order of the text. It holds only one top-level statement at a time, because a file of leases
 * has millions of tokens. Syntax errors are left to the server's checker.
 */
export function* parseStatements(tokens: Iterable<Token>): Generator<Statement> {
  const pending: Statement[] = [];
  let parent: Statement | undefined;
  let current: Statement | undefined;
  for (const token of tokens) {
    if (token.text === '}') {
      current = parent;
      parent = parent?.parent;
    }
    if (token.text === ';' || token.text === '}') {
      endStatement(current, token);
      continue;
    }

    if (!current || current.last) {
      if (!parent) yield* pending.splice(0);
      current = beginStatement(token, parent);
      pending.push(current);
    } else if (token.text !== '{') {
      current.values.push(token);
    }

    if (token.text === '{') {
      current.open = token;
      parent = current;
      current = undefined;
    }
  }
  yield* pending;
}

/** Creates a statement, and adds it to the block of its parent. */
function beginStatement(first: Token, parent: Statement | undefined): Statement {
  const statement: Statement = { first, keyword: first.text.toLowerCase(), values: [], parent, body: [] };
  parent?.body.push(statement);
  return statement;
}

/** A stray semicolon or brace has no statement to end. */
function endStatement(statement: Statement | undefined, last: Token): void {
  if (statement) statement.last = last;
}

/** The first statement with this keyword directly inside a block. */
export function findChild(block: Statement | undefined, keyword: string): Statement | undefined {
  return block?.body.find((statement) => statement.keyword === keyword);
}

export function findBlocks(statements: readonly Statement[], keyword: string): Statement[] {
  return statements.filter((statement) => statement.keyword === keyword && statement.open);
}

/** A statement on one line, without its comments. */
export function statementText({ first, values, open, body }: Statement): string {
  const block = open ? ['{', ...body.map(statementText), '}'] : [];
  return `${[first.text, ...values.map(({ text }) => text), ...block].join(' ')};`;
}
