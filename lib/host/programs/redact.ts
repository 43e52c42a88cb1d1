import { maskKeys } from '../../ocf/mask-keys';

const secretName = String.raw`[\w.-]*(?:pass(?:word|wd|phrase)?|secret|token|community|api[_-]?key|_pw)`;
const value = String.raw`(?:"(?:[^"\\]|\\.)*"?|'[^']*'?|[^\s;]+)`;

/** Where programs repeat secrets in their messages. A password has no shape by which maskKeys could find it. The first group is kept. */
const secretPatterns: readonly RegExp[] = [
  // SQL statements, and the fragments that MariaDB and PostgreSQL quote in a syntax error.
  /(\b(?:IDENTIFIED (?:BY|VIA|WITH)|PASSWORD(?= ?\(?E?')) ?).*/g,
  /(\bsyntax to use near |\bat or near (?="E?')).*/g,
  // crm quotes the statement that it cannot parse, with the quotes around its values removed.
  /(\bparsing '.*? params ).*/g,
  new RegExp(`(\\bname="${secretName}" value=)${value}`, 'gi'),
  new RegExp(`('${secretName}=)[^']*`, 'gi'),
  new RegExp(`(\\b${secretName}(?:=|": *))(?!\\*{3})${value}`, 'gi'),
  // Keys in named.conf and dhcpd.conf.
  /(\bsecret )(?:"[^"]*"?|\S+(?=;))/g,
  // Kea repeats a key that it cannot decode.
  /(\binput for base64: )\S+/g,
  /(-----BEGIN [A-Z ]*PRIVATE KEY-----).+/g,
  // xCAT's cfgloc, and credentials in a URL.
  /(\bdbname=[^|\s]*\|[^|\s]*\|)\S+/g,
  /(:\/\/[^\s:/@]+:)[^\s/]+(?=@)/g,
];

/** One line of a program's output, or a command line, with passwords and keys replaced by `***`. */
export function redact(line: string): string {
  return maskKeys(secretPatterns.reduce((text, pattern) => text.replace(pattern, '$1***'), line));
}
