import { readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { tryCall } from './failure';

// Masks keys by their shape, and passwords by the syntax around them.
//
// A typing error destroys the syntax around a key, and a parser then quotes the key or a part of it. So keys are recognised by their shape.
// Every way out of the program passes through maskKeys, because the CIB, the logs and the other node also hold text of earlier releases.
// The name of a node can have the shape of a key too, so the names that this process knows are spared.

/** Matched only to be skipped: escapes of JSON and of terminals, paths, and ids that look as random as a key. */
const readable = [
  /\\u[\da-f]{4}|\\[^\n]|\x1b\[[\d;]*[A-Za-z]/,
  /(?<![\w+/])\/[a-z_.-]{3,}\d*\/[\w./@+-]*(?:={1,2}(?![\w/=]))?/,
  /(?<![A-Za-z])(?:(?:(?:uu|ww|fs)?id|(?:UU|WW)?ID|digest|serial|sha256|SHA256)[ :="']+|naa\.|eui\.|wwn-)(?:0x)?[\da-fA-F]+(?![\w+/])/,
  // The fingerprint of an ssh key, and a UUID of LVM.
  /\bSHA256:[\w+/]{43}\b|\b\w{6}(?:-\w{4}){5}-\w{6}\b/,
  // The WWID of a SCSI disk.
  /\b36[\da-f]{31}\b/,
  // xCAT's version, and the unit of a container.
  /\bcommit [\da-f]{40}\b|\b[\da-f]{64}\.scope\b/,
];

/** A run of base64 or hexadecimal digits. An equals sign with a value after it is no padding. */
const candidate = /([A-Za-z\d+/]{4,}(?:={1,2}(?![\w/=]))?)/;
/** The same in the alphabet for URLs, whose `-` and `_` also join the words of a name. */
const urlCandidate = /([\w-]{20,}(?:={1,2}(?![\w/=]))?)/;
const scannerFor = (run: RegExp) => new RegExp([...readable, run].map(({ source }) => source).join('|'), 'g');
const scanner = scannerFor(candidate);
const urlScanner = scannerFor(urlCandidate);

/** The unused bits before the padding of base64 are zero, which rules out most names in `name=`. */
const padding = /(?:[AEIMQUYcgkosw048]|=)=$/;

/** BIND quotes only 30 characters of a token. */
const hexKey = /(?=\d*[a-f])[\da-f]{24}/i;

/** What stands before a token that a parser rejects: a position in a file, and later a quote. */
const rejectedToken = /\/\S*(?::| line )\d+[:.].*(?:['"]|\\.)$/;
/** How far back that position is looked for, in characters. */
const lookBehind = 200;

/** A shorter word of a name looks like no key, and could occur in one by chance. */
const nameWord = /[A-Za-z\d]{6,}/g;
const knownWords = new Set<string>();
let knowsHosts = false;

/** Keeps maskKeys from taking the names in this text for keys. Returns the text. */
export function exemptFromMasking<T extends string | undefined>(text: T): T {
  for (const word of text?.match(nameWord) ?? []) knownWords.add(word);
  return text;
}

/** Whether a run passes a test both as it is and without the known names in it. Those of hosts are read when they first matter. */
function holdsBesideNames(run: string, test: (run: string) => boolean): boolean {
  if (!test(run)) return false;
  if (!knowsHosts)
    exemptFromMasking(`${hostname()} ${tryCall(() => readFileSync('/etc/hosts', 'latin1'))?.replace(/#.*/g, '')}`);
  knowsHosts = true;
  return test(run.replace(nameWord, (word) => (knownWords.has(word) ? '' : word)));
}

/** Replaces keys, and parts of keys, by `***`. JSON stays valid. A key that consists of words cannot be recognised. */
export function maskKeys(original: string): string {
  const text = original.replace(urlScanner, (match: string, run: string | undefined, at: number) => {
    if (run === undefined) return /^\/(?!dev\/(disk|mapper)\/)/.test(match) ? maskInPath(match) : match;
    // Before + or /, it is the beginning of ordinary base64, which is masked whole below.
    return /[-_]/.test(run) && !/[+/]/.test(original.charAt(at + run.length)) && holdsBesideNames(run, isSurelyRandom)
      ? '***'
      : match;
  });
  let keyEnd = Number.NEGATIVE_INFINITY;
  return text.replace(scanner, (match: string, run: string | undefined, at: number) => {
    if (run === undefined) return match;
    // Less evidence is needed for the rest of a key that a stray character has split, and for a rejected token.
    const isSuspect = () =>
      at - keyEnd <= 2 || (run[0] !== '/' && rejectedToken.test(text.slice(Math.max(0, at - lookBehind), at)));
    if (!holdsBesideNames(run, (part) => isKey(part) || (randomness(part) >= 2 && isSuspect()))) return match;
    keyEnd = at + run.length;
    return '***';
  });
}

/**
 * Whether masking has changed a command, or would change it in any output. Such a command must not be printed: to a shell, `***` matches
 * every file. It is also tried word by word, as it may be broken into lines, in JSON, and after a parser's complaint in the same line.
 */
export function isChangedByMasking(command: string): boolean {
  const forms = [command, command.replaceAll(' ', '\n'), JSON.stringify(`/file:1: run ${command}`)];
  return forms.some((text) => maskKeys(text).includes('***'));
}

function isKey(run: string): boolean {
  return (
    hexKey.test(run) || encodesPassword(run) || randomness(run) >= (/[^/]{12}/.test(run) || padding.test(run) ? 3 : 5)
  );
}

/** A key may follow a path directly. Everything else in a path stays, hexadecimal digits too: it may be part of a command to copy. */
function maskInPath(path: string): string {
  for (const { 1: run = '', index } of path.matchAll(/(?<=[/._-])(?=[a-z\d+]{0,19}[A-Z])(?=([\w+/=-]{20,}))/g))
    if (holdsBesideNames(run, (part) => isSurelyRandom(part) || encodesPassword(part.replace(/[/_-].*/, ''))))
      return `${path.slice(0, index)}***${path.slice(index + run.length)}`;
  return path;
}

/** Unlike a name or a path, a key has few separators and digits, and many letters of each case. */
function isSurelyRandom(run: string): boolean {
  const share = (characters: RegExp) => (run.match(characters)?.length ?? 0) / run.length;
  const isMixed = share(/[A-Z]/g) > 0.15 && share(/[a-z]/g) > 0.15 && share(/\d/g) < 0.35;
  return share(/[-_/]/g) < 0.16 && isMixed && randomness(run.replace(/[-_]/g, '/')) >= 5;
}

/** xCAT's keys are random letters and digits in base64. A part of one may begin anywhere in a group of four. */
function encodesPassword(run: string): boolean {
  const decoded = (start: number) => Buffer.from(run.slice(start), 'base64').toString('latin1');
  return run.length >= 12 && [0, 1, 2, 3].some((start) => /[A-Za-z\d]{9}/.test(decoded(start)));
}

/**
 * Counts what base64 has and names lack, above all scraps of letters that form no word. Returns 0 for what is mostly words, or nearly
 * all in one case, as the names of hosts and interfaces are.
 */
function randomness(run: string): number {
  if (!/[A-Z].*[A-Z]/.test(run) || !/[a-z].*[a-z]/.test(run)) return 0;
  let scraps = 0;
  let inWords = 0;
  for (const { 0: letters, index } of run.matchAll(/[A-Z]{2,}(?![a-z]{3})|[A-Z]?[a-z]+|[A-Z]/g)) {
    if (letters.length >= 3 && /[aeiouy]/i.test(letters)) inWords += letters.length;
    else if (index > 0 && run[index - 1] !== '/' && !/^(?:At|By|Id|In|IP|Of|[Oo]n|To)$/.test(letters)) scraps++;
  }
  if (inWords >= run.length * (/\d\D|\+|==/.test(run) ? 0.85 : 0.6)) return 0;
  return scraps + (padding.test(run) ? 2 : 0) + (/[^/]{16}/.test(run) ? 2 : 0) + (run.includes('+') ? 1 : 0);
}

const secretName = String.raw`[\w.-]*(?:pass(?:word|wd|phrase)?|secret|token|community|(?:api|secret)[_-]?key|_pw|hexadecimal[_-]kg)`;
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
