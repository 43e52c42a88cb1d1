import { replaceFile } from '../files/atomic-file';
import { readLocalFile } from '../files/local-file';
import { isBelow } from '../files/paths';
import { readMounts, resolveSymlinks } from '../storage/mounts';
import { policyDirectory } from './mode';

// Makes the policy label each path in the shared directory like the same path of the host. `semanage fcontext --equal` keeps its rules in
// the same file, but a minimal installation lacks that program. All functions throw system errors.

export function equivalenceFile(): string {
  return `${policyDirectory()}/contexts/files/file_contexts.subs`;
}

/** The lines that the file lacks for this shared directory. */
export function missingEquivalences(directory: string): string[] {
  const lines = readLines();
  const present = lines.map(normalized);
  return wantedRules(directory, lines).filter((rule) => !present.includes(rule));
}

/** The site's rules for paths in the directory come last, and so still apply. */
export async function addEquivalences(directory: string): Promise<void> {
  const ofSite = withoutOwnRules(directory);
  const isInside = (line: string) => isRuleBelow(normalized(line), realPath(directory));
  const wanted = wantedRules(directory, readLines());
  await writeLines([...ofSite.filter((line) => !isInside(line)), ...wanted, ...ofSite.filter(isInside)]);
}

/** The patterns of the site's file contexts that the equivalence takes out of effect. */
export function hiddenContexts(directory: string): string[] {
  const text = readLocalFile(`${policyDirectory()}/contexts/files/file_contexts.local`) ?? '';
  const top = realPath(directory);
  return (text.match(/^\S+/gm) ?? []).filter(
    (pattern) => pattern.startsWith(`${top}/`) || pattern.startsWith(`${top}(`),
  );
}

export function hasEquivalences(directory: string): boolean {
  return withoutOwnRules(directory).length < readLines().length;
}

export async function removeEquivalences(directory: string): Promise<void> {
  if (hasEquivalences(directory)) await writeLines(withoutOwnRules(directory));
}

function withoutOwnRules(directory: string): string[] {
  const lines = readLines();
  const wanted = wantedRules(directory, lines);
  return lines.filter((line) => !wanted.includes(normalized(line)));
}

/** Only one rule is applied to a path, the last that matches. So each of the site's own rules is repeated for the shared directory. */
function wantedRules(directory: string, lines: readonly string[]): string[] {
  const top = realPath(directory);
  const ofSite = lines.map(normalized).filter((rule) => rule.startsWith('/') && !isRuleBelow(rule, top));
  return [`${top} /`, ...ofSite.map((rule) => top + rule)];
}

function isRuleBelow(rule: string, top: string): boolean {
  return isBelow(rule.split(' ')[0], [top]);
}

function realPath(directory: string): string {
  return resolveSymlinks(readMounts(), directory);
}

function normalized(line: string): string {
  return line.trim().split(/\s+/).join(' ');
}

function readLines(): string[] {
  return readLocalFile(equivalenceFile())?.match(/.+/g) ?? [];
}

function writeLines(lines: readonly string[]): Promise<void> {
  return replaceFile(equivalenceFile(), lines.map((line) => `${line}\n`).join(''));
}
