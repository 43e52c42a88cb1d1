/** A text with the line ends and the BOM that editors give it. */
export function savedTexts(text: string): [form: string, text: string][] {
  const crlf = text.replaceAll('\n', '\r\n');
  return [
    ['LF', text],
    ['CRLF', crlf],
    ['CR', text.replaceAll('\n', '\r')],
    ['BOM', `\uFEFF${text}`],
    ['BOM and CRLF', `\uFEFF${crlf}`],
  ];
}

/** The same as the bytes of a file, and in UTF-16 too. */
export function savedForms(text: string): [form: string, bytes: Buffer][] {
  const utf16 = () => Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`, 'utf16le');
  return [
    ...savedTexts(text).map(([form, saved]): [string, Buffer] => [form, Buffer.from(saved)]),
    ['UTF-16LE', utf16()],
    ['UTF-16BE', utf16().swap16()],
  ];
}
