/** What precedes a message of xcatha's commands. Its other lines are aligned with the end of this. */
const label =
  /^(xcatha-(setup|failover): (warning: )?| *[\d.]+ s warning: | {3}note: |Next: | {11}(found: |to do: |note: {2}))/;
const width = 100;

/**
 * Undoes the wrapping of xcatha's messages, so that a pattern does not depend on where a line breaks: a message becomes "what was seen: what
 * to do" in one line. Each command stays on its own line, and any other output as it is. The unit tests hold the layout.
 */
export function unwrap(output: string): string {
  const lines: string[] = [];
  let [margin, previous, isCheck, isRemedy, isAfterCommand] = [0, '', false, false, false];
  for (const line of output.split('\n')) {
    const text = line.trimStart();
    const indent = line.length - text.length;
    // Only in the output of check does the remedy keep a line of its own.
    const start = margin > 0 && !isCheck && text.startsWith('to do: ') ? undefined : label.exec(line)?.[0];
    const joint = (): string | undefined => {
      if (margin === 0 || text === '') return undefined;
      if (text.startsWith('to do: ')) return start ? undefined : ': ';
      if (start || indent < margin || isAfterCommand || (isRemedy && indent > margin)) return undefined;
      if (!isRemedy && text.startsWith('- ') && indent === margin) return previous.endsWith(':') ? ' ' : ', ';
      const isWrapped = `${previous} ${/^(\S*xcatha-setup )?\S+( -\S*)*/.exec(text)?.[0]}`.length > width;
      return isWrapped || previous.endsWith(':') ? ' ' : '; ';
    };
    const joined = joint();
    lines.push(joined === undefined ? line : `${lines.pop()}${joined}${text.replace(/^(to do:|-) /, '')}`);
    if (start) [margin, isCheck, isRemedy] = [start.length, /^ {11}/.test(start), /^(Next| {11}note)/.test(start)];
    else if (joined === undefined && indent < margin) margin = 0;
    isRemedy ||= text.startsWith('to do: ');
    isAfterCommand = isRemedy && indent > margin;
    previous = line;
  }
  return lines.join('\n');
}
