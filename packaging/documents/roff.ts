/** Escapes a text so that roff prints it literally. */
export function plain(text: string): string {
  return text
    .replace(/\\/g, '\\e')
    .replace(/…/g, '...')
    .replace(/^([.'])/gm, '\\&$1');
}

/** Like `plain`, for text that users type: hyphens and quotes stay ASCII, so that they can be copied from the page. */
export function typed(text: string): string {
  return plain(text).replace(/-/g, '\\-').replace(/'/g, '\\(aq').replace(/\^/g, '\\(ha').replace(/~/g, '\\(ti');
}

export function bold(text: string): string {
  return `\\fB${typed(text)}\\fR`;
}

export function italic(text: string): string {
  return `\\fI${typed(text)}\\fR`;
}

/** Formats a text, with `words between backquotes` in bold. */
export function prose(text: string): string {
  const parts = text.split(/`([^`]*)`/);
  const line = parts.map((part, at) => (at % 2 === 1 ? bold(part) : plain(part))).join('');
  return line.replace(/^([.'])/, '\\&$1');
}

/** Formats a list entry as a tagged paragraph. */
export function entry(title: string, text: string): string[] {
  return ['.TP', title, ...(text === '' ? ['\\&'] : text.split('\n'))];
}

/** Formats an example verbatim. */
export function example(lines: readonly string[]): string[] {
  return ['.PP', '.RS 4', '.EX', ...lines.map(typed), '.EE', '.RE'];
}

/** A manual page without its header and footer. */
export interface Page {
  readonly name: string;
  readonly section: number;
  readonly lines: readonly string[];
}

/** The data for a page's header and footer. `date` has the form 2026-11-25. */
export interface PageMetadata {
  readonly date: string;
  readonly release: string;
  /** The other pages. */
  readonly others: readonly Page[];
}

/** Renders a complete page as roff. */
export function document({ name, section, lines }: Page, { date, release, others }: PageMetadata): string {
  const names = others.map((other) => `${bold(other.name)}(${other.section})`);
  const all = [...lines, '.SH SEE ALSO', names.join(',\n')];
  const title = `.TH ${typed(name.toUpperCase())} ${section} ${date} "xcatha ${release}" "xcatha"`;
  return `${[title, '.nh', '.ad l', ...folded(all.filter(isNeeded))].join('\n')}\n`;
}

/** False for a redundant .PP: one that follows a heading or another .PP, or precedes a heading, a paragraph or the end. */
function isNeeded(line: string, at: number, lines: readonly string[]): boolean {
  return (
    line !== '.PP' || !(/^\.(SH|SS|PP)/.test(lines[at - 1] ?? '') || /^\.(SH|SS|PP|TP)/.test(lines[at + 1] ?? '.SH'))
  );
}

const width = 78;

/** Long lines are broken at blanks, except those of examples. */
function folded(lines: readonly string[]): string[] {
  let isExample = false;
  return lines.flatMap((line) => {
    if (line === '.EX' || line === '.EE') isExample = line === '.EX';
    if (isExample || line.startsWith('.')) return [line];
    // A line that begins with a dot or an apostrophe would be a roff request. The first line is already escaped.
    return wrapped(line, width).map((part, at) => (at === 0 ? part : part.replace(/^[.']/, '\\&$&')));
  });
}

/** Wraps a text into lines of at most `width` characters. */
export function wrapped(text: string, width: number): string[] {
  const lines: string[] = [];
  for (const word of text.split(' ')) {
    const last = lines.at(-1);
    if (last !== undefined && last.length + word.length < width) lines[lines.length - 1] = `${last} ${word}`;
    else lines.push(word);
  }
  return lines;
}
