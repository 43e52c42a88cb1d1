import ts from '@typescript/typescript6';

// Finds what the source inserts into a printed command without quoting it.

const programs =
  `cat cd chattr chdef chgrp chmod chown chtab cibadmin cp crm_\\w+ crontab dd df diff drbdadm du exportfs find findmnt fuser
  journalctl ln ls lsblk lsdef lsof make(?:dhcp|dns|hosts) mkdir mount mv nodels nodeset nodestat packimage restorecon rm rmdir rpower rsync scp
  sed ssh stat stonith_admin tar test touch umount updatenode wipefs xcatha-(?:setup|failover) xdsh`.split(/\s+/);

/** An option, a path, a mode or an assignment. An ordinary word ends the command, or shows that the program's name is one too. */
const argument = /(?:[-+$"'/…]\S*|\S*[\d+=]\S*)(?<![,;:])/.source;

/** What a text ends with if the next word belongs to a command, or to an option that it recommends. */
const commandBefore = new RegExp(
  `(?:(?<![\\w./-])(?:${programs.join('|')}|systemctl [a-z-]+)|\\b(?:add|give|with|write) --[a-z-]+)(?: ${argument})* \\S*$`,
);

/** The functions whose first two arguments are shell text. */
const guards = /^(onlyIf|onlyInRole|onlyIfNodeGone|commandAfterBackup)$/;

/** The names of what Pacemaker, the kernel or xcatha's own validation restricts to plain characters. */
const plainValue = /(^|\.)(id|\w+Id|ip|node|nic|hostname|resource|unit|port|pid|fd|index|length)$/;

/** The expressions that a TypeScript file inserts into commands, other than quoted ones, constants and plain values. */
export function unquotedInsertions(source: string): string[] {
  const file = ts.createSourceFile('', source, ts.ScriptTarget.Latest, true);
  const found = new Set<string>();
  const visit = (node: ts.Node): void => {
    if (ts.isTemplateExpression(node)) {
      let before = node.head.text;
      for (const { expression, literal } of node.templateSpans) {
        const isInCommand = isShellText(node) || commandBefore.test(before);
        if (isInCommand) for (const part of unquotedParts(expression)) found.add(nameOf(part));
        before += `…${literal.text}`;
      }
    }
    ts.forEachChild(node, visit);
  };
  visit(file);
  return [...found];
}

/** A call is named by its function. */
function nameOf(node: ts.Expression): string {
  return (ts.isCallExpression(node) ? node.expression : node).getText();
}

function isShellText(node: ts.Node): boolean {
  const { parent } = node;
  if (ts.isConditionalExpression(parent)) return isShellText(parent);
  if (ts.isCallExpression(parent))
    return guards.test(parent.expression.getText()) && parent.arguments.indexOf(node) < 2;
  if (ts.isReturnStatement(parent))
    return /Command$/.test(ts.findAncestor(parent, ts.isFunctionDeclaration)?.name?.text ?? '');
  return (ts.isPropertyAssignment(parent) || ts.isVariableDeclaration(parent)) && parent.name.getText() === 'command';
}

/** Follows local variables and functions to the values of which an expression is made. */
function unquotedParts(node: ts.Expression): ts.Expression[] {
  if (ts.isStringLiteralLike(node) || ts.isObjectLiteralExpression(node) || plainValue.test(node.getText())) return [];
  if (ts.isTemplateExpression(node)) return node.templateSpans.flatMap(({ expression }) => unquotedParts(expression));
  if (ts.isConditionalExpression(node)) return [node.whenTrue, node.whenFalse].flatMap(unquotedParts);
  if (/\bshellWord\b/.test(node.getText())) return [];
  const name = ts.isCallExpression(node) ? node.expression : node;
  const declaration = ts.isIdentifier(name) ? declarationOf(name) : undefined;
  if (!declaration) return [node];
  if (ts.isImportSpecifier(declaration) && name === node) return [];
  const value = ts.isVariableDeclaration(declaration) ? declaration.initializer : undefined;
  const result = value && ts.isArrowFunction(value) ? value.body : value;
  if (!result || ts.isBlock(result)) return [node];
  return ts.isTemplateExpression(result) || unquotedParts(result).length === 0 ? unquotedParts(result) : [node];
}

/** The innermost declaration of a name. */
function declarationOf(name: ts.Identifier): ts.Node | undefined {
  const search = (node: ts.Node): ts.Node | undefined => {
    const declares = [ts.isVariableDeclaration, ts.isParameter, ts.isBindingElement, ts.isImportSpecifier];
    if (declares.some((is) => is(node)) && node.name.getText() === name.text) return node;
    return ts.isFunctionLike(node) || ts.isBlock(node) ? undefined : ts.forEachChild(node, search);
  };
  for (let scope = name.parent; scope; scope = scope.parent) {
    const declaration = ts.forEachChild(scope, search);
    if (declaration) return declaration;
  }
  return undefined;
}
