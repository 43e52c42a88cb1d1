import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import ts from '@typescript/typescript6';
import { administratorPages } from '../administrator-pages';
import { sourceTree } from '../support';

// Finds the commands that delete or overwrite something in the texts of a source file or page.

const filesIn = (folder: string) =>
  readdirSync(join(sourceTree, folder), { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name));

export const sourceFiles = ['xcatha.ts', ...['agents', 'lib', 'packaging'].flatMap(filesIn)].filter((file) =>
  file.endsWith('.ts'),
);
export const pages = administratorPages();

/** A program counts if it is followed by an option, a path, a placeholder or a quote, and not by an ordinary word. */
const programs =
  `chdef chgrp chown chtab cp dd dropdb fsck groupdel groupmod ln lvremove mkfs\\S* mkswap mv nodech noderm nodeset pg_resetwal
  restorexCATdb rinstall rm rmdef rmdir rpower rsync scp sgdisk shred tabch tabprune tabrestore tar tee truncate unlink userdel usermod wipefs
  xcatconfig xdcp xfs_repair`.split(/\s+/);

const patterns = [
  `(?<![\\w.-])(${programs.join('|')}) +([-/~…$'"A-Z]|\\w+[=/])`,

  '\\bsed (\\S+ )*?(-\\w*i|--in-place)',
  '\\b(makedns|makedhcp|makehosts) -\\w*[nd]\\b',
  '\\bdrbd(adm|setup|meta) (\\S+ )*?(create-md|wipe-md|invalidate|detach|disconnect|resume-io|new-current-uuid)\\b',
  '\\b(crm|pcs) (\\S+ ){1,3}?(delete|remove|erase|destroy|cib-push|replace)\\b',
  '\\b(configure|constraint|resource|stonith) (delete|erase)\\b',
  '\\b(cibadmin|crm_attribute|crm_node|crm_resource|stonith_admin) (\\S+ )*?-[DERC]\\b',
  '\\bdnf reinstall',
  '\\S +--(delete|remove|erase|replace|discard|purge|confirm|reinstall|overwrite)(?!\\w)',
  '(primary|install) --force| -delete\\b',
  '(^|[ \\d])>>? ?(?!/dev/null)[/~…$]',
];

export const destructive = new RegExp(patterns.join('|'), 'm');

/** The strings of a TypeScript file, and its lists of words that are joined to a line, with … for what is inserted. */
export function commandTexts(source: string): string[] {
  const texts: string[] = [];
  const textOf = (node: ts.Node): string => {
    if (ts.isStringLiteralLike(node)) return node.text;
    if (!ts.isTemplateExpression(node)) return '…';
    return [node.head, ...node.templateSpans.map(({ literal }) => literal)].map(({ text }) => text).join('…');
  };
  const visit = (node: ts.Node): void => {
    const isJoined = ts.isArrayLiteralExpression(node) && /^\.join\(' '\)/.test(source.slice(node.end, node.end + 10));
    texts.push(isJoined ? node.elements.map(textOf).join(' ') : textOf(node));
    ts.forEachChild(node, visit);
  };
  visit(ts.createSourceFile('', source, ts.ScriptTarget.Latest));
  return texts.filter((text) => text.includes(' '));
}

/** The lines of a page's blocks, and its code spans. */
export function pageTexts(page: string): string[] {
  return [...page.matchAll(/^ {4,}(.+)$|`([^`\n]+)`/gm)].map(([, line, span]) => line ?? span);
}
