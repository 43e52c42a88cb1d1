import { statSync } from 'node:fs';
import { continuedLines } from '../../findings/command-layout';
import { makeBackupDirectory } from '../../findings/remedy';
import { isBelow } from '../../host/files/paths';
import { shellWord } from '../../host/programs/shell-word';
import { escapeRegExp } from '../../host/regexp';
import { tryCall } from '../../ocf/failure';
import { bootFileDirs, databaseEngines, standardPaths } from '../layout';
import { groupBy } from './change';
import type { ServerReplacements } from './replace-servers';

/** Where xCAT's postscripts and installers leave the management node's address on a node. */
const files = [
  '/etc/resolv.conf',
  '/etc/rsyslog.conf',
  '/etc/rsyslog.d/*.conf',
  '/etc/chrony.conf',
  '/etc/chrony/chrony.conf',
  '/etc/ntp.conf',
  '/etc/yum.repos.d/*.repo',
  '/etc/zypp/repos.d/*.repo',
  '/etc/apt/sources.list',
  '/etc/apt/sources.list.d/*',
  '/opt/xcat/xcatinfo',
];

/** What is left of 100 columns for the nodes' command, after the margin of a plan and `xdsh all`. */
const nodeCommandWidth = 78;

/**
 * The commands with which an administrator makes running nodes use the new addresses. `nodes`: all that are defined; the hosts among them
 * are left out. In /etc/fstab only mounts of the `shared` paths change, since other exports stay on their host.
 * `serviceNodes` is their node range. They come first: xdsh reaches their nodes through their xcatd, which needs the database.
 */
export function readdressCommands(
  exchange: ServerReplacements,
  nodes: readonly string[],
  shared: readonly string[],
  serviceNodes = '',
): string[] {
  const hosts = nodes.filter((node) => exchange.has(node.toLowerCase()));
  const range = ['all', ...hosts.map((node) => `-${node}`)].join(',');
  const scripts = (script: (old: string, address: string) => string) =>
    [...groupBy([...exchange], ([, address]) => address)]
      .map(([address, words]) => `-e '${script(anyOf(words.map(([word]) => word)), address)}'`)
      .join(' ');
  const anywhere = scripts((old, address) => `s#(^|[ \\t=@,]|//)(${old})([^-_.[:alnum:]]|$)#\\1${address}\\3#g`);
  const paths = anyOf(shared.filter((path) => /^[\w./-]+$/.test(path) && isMountable(path)));
  const mounts = scripts((old, address) => `s#^([ \\t]*)(${old}):(${paths})([/[:blank:]])#\\1${address}:\\3\\4#`);
  const prepare = `old=$(${makeBackupDirectory}) &&`;
  const editFiles = [
    prepare,
    'failed=no &&',
    `for file in ${files.join(' ')};`,
    'do test -f $file || continue;',
    `${backUpCommand('$file')} &&`,
    `${editCommand('$file', anywhere)} || failed=yes;`,
    // After an `exit`, xdsh would get no return code.
    'done && test $failed = no',
  ];
  const editMounts = [prepare, `${backUpCommand('/etc/fstab')} &&`, editCommand('/etc/fstab', mounts)];
  const edits = [editFiles, editMounts, ["systemctl try-restart 'rsyslog*.service' 'chrony*.service' 'ntp*.service'"]];
  const on = (targets: string, commands: readonly string[][]): string[] =>
    commands.map((steps) => xdshCommand(targets, steps));
  if (serviceNodes === '') return on(range, edits);
  return [
    `updatenode ${shellWord(serviceNodes)} -P servicenode`,
    // The postscript writes cfgloc, but a running xcatd keeps the old address.
    ...on(shellWord(serviceNodes), [...edits, ['systemctl restart xcatd']]),
    ...on(range, edits),
  ];
}

/**
 * Copies a file to the directory $old. sed's own backup would lie beside the file, and a second run would overwrite it. cp gets no -p, with
 * which --parents fails in coreutils 9.1.
 */
function backUpCommand(file: string): string {
  return `cp --parents ${file} $old`;
}

function editCommand(file: string, scripts: string): string {
  return `sed -i --follow-symlinks -E ${scripts} ${file}`;
}

/** The command for the nodes is one quoted word, in which each step begins a line. Only the nodes expand its variables. */
function xdshCommand(targets: string, steps: readonly string[]): string {
  const texts = steps.map((step) => continuedLines(step.replaceAll('$', '\\$'), nodeCommandWidth).join('\n  '));
  return `xdsh ${targets} "${texts.join(' \\\n  ')}"`;
}

/** No node mounts a single file, the management node's configuration, or its database. */
function isMountable(path: string): boolean {
  const own = databaseEngines.flatMap((engine) => standardPaths(engine)).filter((one) => !bootFileDirs.includes(one));
  return !isBelow(path, ['/etc', ...own]) && !tryCall(() => statSync(path).isFile());
}

function anyOf(words: readonly string[]): string {
  return words.map(escapeRegExp).join('|');
}
