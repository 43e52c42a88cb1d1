import { wrapped } from './roff';

const width = 140;

/** A word that users type: a long option, a path, an assignment, a name of xcatha's, or an identifier such as `stall_timeout`. */
const typedWord = /^(--\w|\/\w|\.xcatha|(xcatha|xcat)-|site\.\w)|[_=%]|\w\[|^[A-Z]{2,}[/:]\w|\w:critical/;

/** Converts a text of the help or the meta-data to one line of Markdown. Typed words become code, and pages of the manual links. */
export function inline(text: string): string {
  return text
    .trim()
    .split(/\s+/)
    .map((token) => {
      const [, before = '', word = '', after = ''] = /^([("]*)(.*?)((?:'s)?[)".,;:]*)$/.exec(token) ?? [];
      const page = /^docs\/(\S+\.md)$/.exec(word)?.[1];
      if (page !== undefined) return `${before}[${page}](${page})${after}`;
      const isTyped = word.length > 1 && typedWord.test(word);
      return `${before}${isTyped ? code(word) : word.replace(/[*<]/g, '\\$&')}${after}`;
    })
    .join(' ')
    .replace(/(`xcatha-\w+)` `(?=--)/g, '$1 ');
}

export function code(text: string): string {
  return `\`${text}\``;
}

export function paragraph(markdown: string): string {
  return wrapped(markdown, width).join('\n');
}

export function list(items: readonly string[]): string {
  return items.map((item) => `- ${wrapped(item, width - 2).join('\n  ')}`).join('\n');
}

export function table(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
  return [header, header.map(() => '---'), ...rows].map(line).join('\n');
}

/** Returns a link to a heading of the same page. */
export function linkTo(heading: string): string {
  return `[${code(heading)}](#${heading.replaceAll('.', '').replaceAll(' ', '-')})`;
}
