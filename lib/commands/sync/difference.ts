import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { withScratchDirectory } from '../../host/files/archive';
import { failureCause, run } from '../../host/programs/run';
import { redact } from '../../ocf/secrets';
import { nameText } from '../../readiness/comparison/file-findings';
import type { FileState } from '../../resources/host-files/file-state';
import type { Entry } from './host';

const shownLines = 40;
/** A password has no shape, so a line is hidden if it has a word, an option or a hash that may come with one. */
const mayHoldPassword = /pass(?!ive|through)|pwd|pw\b|secret|token|community|om(my|pg)sql|\s-[pu]|:(\$\w+\$|\{SHA\})/i;
const yesOrNoSetting = /^.\s*\w+[\s=]+(yes|no)\s*$/i;
/** Any argument in a crontab may be a password. */
const crontabs = /^\/(etc|var\/spool)\/(ana)?cron/;

/** The lines of a plan that say how a path changes from `old` to `wanted`. */
export async function describeChange(path: string, old: Entry, wanted: Entry): Promise<string[]> {
  const name = nameText(path);
  const [from, to] = [old.state, wanted.state];
  if (!to && from?.kind === 'directory') return [`delete the directory ${name}, if it is empty`];
  const [before, after] = [attributesText(from), attributesText(to)];
  const verb = from ? 'replace' : 'create';
  const heading = `${to ? verb : 'delete'} ${name}`;
  const attributes = before === after ? '' : ` (${[before, after].filter(Boolean).join(' → ')})`;
  const hasContent = [from, to].some((state) => state?.kind === 'file') && from?.content !== to?.content;
  const lines = hasContent ? await contentLines(path, old, wanted) : [];
  return [heading + attributes, ...lines.map((line) => `  ${line}`)];
}

function attributesText(state: FileState | undefined): string {
  if (!state) return '';
  const { kind, content, mode, user, group, acl } = state;
  if (kind === 'link') return `link to ${nameText(content)}`;
  const access = `${mode.toString(8)} ${user}:${group}${acl ? ` ${acl.join(',')}` : ''}`;
  return kind === 'directory' ? `directory ${access}` : access;
}

async function contentLines(path: string, old: Entry, wanted: Entry): Promise<string[]> {
  const [before, after] = [old, wanted].map(({ state, text }) => (state?.kind === 'file' ? text : ''));
  if (before === undefined || after === undefined || crontabs.test(path))
    return ['the content is not shown: it may be secret, is no text, or is too much'];
  const result = await withScratchDirectory(async (scratch) => {
    writeFileSync(join(scratch, 'old'), before);
    return run('diff', ['-U1', join(scratch, 'old'), '-'], { input: after });
  });
  if (result.code !== 0 && result.code !== 1) return [`the content is not shown: ${failureCause(result)}`];
  if (result.stdout.includes('PRIVATE KEY')) return ['the content is not shown: it has a private key'];
  const lines = result.stdout.split('\n').slice(2);
  const more = lines.length > shownLines ? [`and ${lines.length - shownLines} more lines`] : [];
  return [...lines.slice(0, shownLines).map(masked), ...more];
}

/** `line` begins with the sign of its change. */
function masked(line: string): string {
  if (mayHoldPassword.test(line) && !yesOrNoSetting.test(line)) return `${line[0]}(a line that may hold a password)`;
  return redact(line).replace(/[^\P{Cc}\t]/gu, '?');
}
