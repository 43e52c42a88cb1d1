import { basename } from 'node:path';
import ts from '@typescript/typescript6';
import { isListedDirective } from './directives';
import { isListed, programs, wordsOf } from './programs';

// Finds programs, options and directives in the text of a file, so also on paths that no test runs. It sees every literal, but not
// always which program gets it, and nothing that is put together at run time. The lab profile el8 sees those.

const option = /^(?!-INFINITY$)--?[a-z\d]([\w-]*\w)?(=|$)/i;
const programPath = /^(\/usr)?\/s?bin\/[\w.-]+$/;
/** Functions whose first argument is a program. */
const runner = /^(run|runOk|runToEnd|runTool|runToolOk|spawn|xcat)$/;

const allCommands = new Set([...programs.values()].flatMap(({ commands }) => wordsOf(commands)));

/**
 * Returns what a TypeScript source uses and the lists do not have. An option that stands beside its program must be listed for that one.
 * Any other must be listed for a program that the file names, or for one of `receivers`. If there is none, it must be one of `ownOptions`.
 */
export function unlistedInSource(source: string, receivers = '', ownOptions: readonly string[] = []): string[] {
  const nodes = descendants(ts.createSourceFile('', source, ts.ScriptTarget.Latest));
  const commands = nodes.flatMap((node) => commandAt(node) ?? []);
  const placed = new Set(commands.filter(({ program }) => takesOptions(program)).flatMap(({ args }) => args));
  const texts = nodes.flatMap((node) => (placed.has(node) ? [] : (textOf(node) ?? [])));
  const named = [
    ...texts.map((text) => basename(text)),
    ...commands.map(({ program }) => program),
    ...wordsOf(receivers),
  ];
  const candidates = named.filter((name) => programs.has(name));
  const isAllowed = (word: string) =>
    candidates.length > 0 ? candidates.some((name) => allows(name, word)) : ownOptions.includes(word);
  const lines = nodes.flatMap((node) =>
    ts.isTemplateLiteralToken(node) || ts.isStringLiteral(node) ? node.text.split('\n') : [],
  );
  const unlisted = [
    ...commands.flatMap(({ program, args }) => unlistedInCommand(program, args.map(textOf))),
    ...texts.filter((text) => programPath.test(text)).flatMap((path) => unlistedInCommand(basename(path), [])),
    ...texts.filter((text) => option.test(text) && !isAllowed(text)),
    ...lines.filter((line) => /^[A-Z]+[a-z]\w*=/.test(line) && !isListedDirective(line)),
  ];
  return [...new Set(unlisted)];
}

/** The same for shell commands: programs that are given by their path, and the options that follow a listed program. */
export function unlistedInScript(script: string): string[] {
  const lines = script.replace(/^#.*|\{\{!.*?\}\}|\\\n/gm, '').split('\n');
  return lines.flatMap((line) => {
    let program: string | undefined;
    return wordsOf(line.replace(/ -- .*/, '')).flatMap((word) => {
      if (option.test(word)) return program === undefined || allows(program, word) ? [] : `${program} ${word}`;
      if (programs.has(basename(word))) program = basename(word);
      return programPath.test(word) ? unlistedInCommand(basename(word), []) : [];
    });
  });
}

interface Command {
  readonly program: string;
  readonly args: readonly ts.Node[];
}

/** Recognises `run('name', […])`, `name([…])` for a listed program, and any list that begins with `'name', '-option'` or a program's path. */
function commandAt(node: ts.Node): Command | undefined {
  const elementsOf = (list?: ts.Node) => (list && ts.isArrayLiteralExpression(list) ? list.elements : []);
  const [first, ...rest] = ts.isCallExpression(node) ? node.arguments : elementsOf(node);
  const callee = ts.isCallExpression(node) && ts.isIdentifier(node.expression) ? node.expression.text : '';
  if (programs.get(callee)?.commands)
    return { program: callee, args: first && textOf(first) ? [first, ...rest] : elementsOf(first) };
  if (!first || !ts.isStringLiteral(first)) return undefined;
  const program = basename(first.text);
  if (runner.test(callee)) return { program, args: elementsOf(rest[0]) };
  if (programPath.test(first.text)) return { program, args: rest };
  const isWord = /^[a-z][\w.-]*$/.test(first.text) && !allCommands.has(first.text);
  const next = elementsOf(rest[0])[0] ?? rest[0];
  if (!isWord || !option.test((next && textOf(next)) ?? '')) return undefined;
  return { program, args: next === rest[0] ? rest : elementsOf(rest[0]) };
}

/** `words` has undefined for an argument that is not a literal. */
function unlistedInCommand(program: string, words: readonly (string | undefined)[]): string[] {
  const usage = programs.get(program);
  if (!usage) return [program];
  if (!takesOptions(program)) return [];
  const options = words.filter((word) => word !== undefined && option.test(word) && !allows(program, word));
  const operands = words.filter((word) => word === undefined || !option.test(word));
  const lacksCommand = usage.commands && operands[0] && !operands.some((word) => isListed(word ?? '', usage.commands));
  return [...(lacksCommand ? [operands[0]] : []), ...options].map((word) => `${program} ${word}`);
}

/** Whether all options in the program's command line are its own. */
function takesOptions(program: string): boolean {
  return programs.has(program) && !programs.get(program)?.runsCommand;
}

function allows(program: string, word: string): boolean {
  const { options, properties } = programs.get(program) ?? {};
  const names = /^--(?:path-)?property=([\w,]+)/.exec(word)?.[1]?.split(',') ?? [];
  return isListed(word, options) && names.every((name) => isListed(name, properties));
}

/** The text of a string, or the beginning of a template. */
function textOf(node: ts.Node): string | undefined {
  if (ts.isTemplateExpression(node)) return node.head.text.includes('=') ? node.head.text : undefined;
  return ts.isStringLiteralLike(node) ? node.text : undefined;
}

function descendants(top: ts.Node): ts.Node[] {
  const nodes = [top];
  for (const node of nodes) node.forEachChild((child) => void nodes.push(child));
  return nodes;
}
