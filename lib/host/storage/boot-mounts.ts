import { constants, realpathSync, statSync } from 'node:fs';
import type { Deadline } from '../../ocf/deadline';
import { iniSetting } from '../files/ini-file';
import { listPaths } from '../files/local-file';
import { decodeOctalEscapes, isBelow, trimSlash } from '../files/paths';
import { readTextFile, textLines } from '../files/text-file';
import { bootTarget, type GraphUnit, loadUnitGraph, type UnitGraph } from '../programs/unit-graph';

// Finds what this host mounts by itself after a boot.

/** A line of a file that causes a mount. */
export interface BootMount {
  readonly file: string;
  /** Of a command line only the call of mount, because the rest may have a passphrase. */
  readonly line: string;
  /** A path, a tag such as UUID=…, or server:/path. */
  readonly source: string;
  readonly mountPoint: string;
  /** The unit or mount point that needs it, if it is a line of fstab with noauto. */
  readonly neededBy?: string;
}

interface FstabEntry extends BootMount {
  readonly isAutomatic: boolean;
}

const fstabFile = '/etc/fstab';
const bootScripts = ['/etc/rc.local', '/etc/rc.d/rc.local'];
const crontabs = ['/etc/crontab', '/var/spool/cron/root', '/var/spool/cron/crontabs/root'];

/** Reads fstab itself, because systemd learns of an edit only at its next reload. @throws Failure as runOk; system errors. */
export async function bootMounts(deadline: Deadline): Promise<BootMount[]> {
  const fstab = linesOf(fstabFile).map(parseFstabLine);
  const units = unitsAtBoot(await loadUnitGraph([], deadline));
  const unitFiles = [...units.keys()].flatMap(({ files }) => files).filter((file) => file.startsWith('/etc/'));
  const commandsIn = (files: readonly string[], start: RegExp): BootMount[] =>
    files.flatMap((file) =>
      linesOf(file).flatMap((line) => (start.test(line) ? mountsOfCommand(file, line, fstab) : [])),
    );
  return [
    ...fstab.flatMap((entry) => mountsOfEntry(entry, fstab)),
    ...[...units].flatMap(([unit, neededBy]) => mountsOfUnit(unit, neededBy, fstab)),
    ...commandsIn(unitFiles, /^ExecStart/),
    ...commandsIn(executableFiles(bootScripts), /^/),
    ...commandsIn([...crontabs, ...listPaths('/etc/cron.d', /^[\w-]+$/)], /^@reboot/),
  ];
}

/** The mount points that fstab lists, also those with noauto. Throws system errors. */
export function fstabMountPoints(): string[] {
  const entries = linesOf(fstabFile).map(parseFstabLine);
  return entries.map(({ mountPoint }) => mountPoint).filter((path) => path.startsWith('/'));
}

/** Each file once, whichever links lead to it. */
function executableFiles(paths: readonly string[]): string[] {
  const files = paths.filter((path) => (statSync(path, { throwIfNoEntry: false })?.mode ?? 0) & constants.S_IXUSR);
  return [...new Set(files.map((path) => realpathSync(path)))];
}

/** Without comments and empty lines. */
function linesOf(file: string): string[] {
  return textLines(readTextFile(file) ?? '')
    .map((line) => line.trim().replace(/\s+/g, ' '))
    .filter((line) => /^[^#]/.test(line));
}

function parseFstabLine(line: string): FstabEntry {
  const [source = '', mountPoint = '', , optionText = ''] = line.split(' ');
  const options = optionText.split(',');
  const isNoauto = options.lastIndexOf('noauto') > options.lastIndexOf('auto');
  const overridesNoauto = options.some((option) => /^x-systemd\.(automount$|wanted-by=|required-by=)/.test(option));
  return {
    file: fstabFile,
    line,
    // A tag is decoded with its value.
    source: source.startsWith('/') ? decodeOctalEscapes(source) : source,
    mountPoint: trimSlash(decodeOctalEscapes(mountPoint)),
    isAutomatic: !isNoauto || overridesNoauto,
  };
}

/** systemd mounts a line with noauto too, if another line has its source or its mount point there. */
function mountsOfEntry(entry: FstabEntry, fstab: readonly FstabEntry[]): BootMount[] {
  if (entry.isAutomatic) return [entry];
  const isInside = (path: string): boolean => isBelow(path, [entry.mountPoint]);
  const dependent = fstab.find(
    ({ isAutomatic, source, mountPoint }) =>
      isAutomatic && mountPoint !== entry.mountPoint && (isInside(source) || isInside(mountPoint)),
  );
  return dependent ? [{ ...entry, neededBy: `its line for ${dependent.mountPoint}` }] : [];
}

/** The units that a boot starts, each with the one that starts it. */
function unitsAtBoot({ units }: UnitGraph): Map<GraphUnit, string> {
  const found = new Map([units.get(bootTarget) ?? []].flat().map((unit) => [unit, unit.id]));
  // The iteration includes the entries that it adds.
  for (const [unit] of found) {
    for (const next of unit.starts.flatMap((name) => units.get(name) ?? [])) {
      const isFromEarlierFstab = unit.id.endsWith('.target') && isGenerated(next);
      if (!found.has(next) && !isFromEarlierFstab) found.set(next, unit.id);
    }
  }
  return found;
}

function isGenerated({ files }: GraphUnit): boolean {
  return files[0]?.startsWith('/run/systemd/generator/') ?? false;
}

function mountsOfUnit(unit: GraphUnit, neededBy: string, fstab: readonly FstabEntry[]): BootMount[] {
  if (!unit.id.endsWith('.mount')) return [];
  const what = iniSetting(unit.files, 'Mount', 'What');
  const mountPoint = trimSlash(iniSetting(unit.files, 'Mount', 'Where')?.value ?? '');
  if (!isGenerated(unit))
    return what ? [{ file: what.file, line: `What=${what.value}`, source: what.value, mountPoint }] : [];
  const entries = fstab.filter((entry) => entry.mountPoint === mountPoint && !entry.isAutomatic);
  return entries.map((entry) => ({ ...entry, neededBy }));
}

/** With one operand, mount(8) looks the other up in fstab. Beside a variable, that one may be either. */
function mountsOfCommand(file: string, command: string, fstab: readonly FstabEntry[]): BootMount[] {
  const calls = command.replace(/\s#.*/, '').match(/(?<![\w.-])mount [^;&|<>]+/g) ?? [];
  return calls.flatMap((call) => {
    const operands = withTagForOption(call.replace(/["']/g, '')).match(/(?<!\S)(\/|[A-Z]+=|\S+:\/)\S*/g) ?? [];
    const [source = '', mountPoint = call.includes('$') ? source : undefined] = operands.map(trimSlash);
    const listed = fstab.filter((entry) => [entry.source, entry.mountPoint].includes(source));
    const mounts = mountPoint === undefined ? listed : [{ source, mountPoint }];
    return mounts.map((mount) => ({ ...mount, file, line: call.trim() }));
  });
}

/** Writes the options -U and -L of mount(8) as the tags UUID= and LABEL=. */
export function withTagForOption(words: string): string {
  return words.replace(/(?<!\S)(-U|--uuid)[ =]*/, 'UUID=').replace(/(?<!\S)(-L|--label)[ =]*/, 'LABEL=');
}
