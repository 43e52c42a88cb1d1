import { basename } from 'node:path';
import { isBelow } from '../../host/files/paths';
import { textLines } from '../../host/files/text-file';
import { unitDirectories } from '../../host/programs/unit-files';
import type { Inputs } from './inputs';
import { xcatRoot } from './places';

/** A line of a crontab, a script that cron runs, or an enabled timer. */
export interface Job {
  readonly file: string;
  /** For messages: the file, and in a crontab the line. */
  readonly place: string;
  /** The same for the same job on another host, wherever and whenever it runs there. */
  readonly id: string;
  /** A digest of its commands, with those of the site's scripts that it calls. */
  readonly digest: string;
  /** Whether it works for the management node. */
  readonly isForXcat: boolean;
  /** If it would also run on a passive node: what it does, and how to prevent that. */
  readonly unguarded?: { readonly does: string; readonly advice: string } | undefined;
}

interface Scheduled extends Pick<Job, 'file' | 'place'> {
  readonly name: string;
  readonly commands: string;
  readonly advice: string;
}

export interface JobSearch {
  readonly inputs: Inputs;
  readonly shared: readonly string[];
  readonly digestOf: (name: string, content: string) => string;
}

const guard = '/usr/sbin/xcatha-failover --is-active';
const siteUnits = '/etc/systemd/system';
/** The programs there come with packages, and are not searched. */
const packaged = ['/bin', '/sbin', '/lib', '/usr/bin', '/usr/sbin', '/usr/lib', '/usr/libexec', '/usr/share', xcatRoot];
const notFiles = ['/dev', '/proc', '/sys', '/run', '/var/log'];
/** How many scripts of one job are read. */
const scriptLimit = 20;

/** The scheduled jobs of this host. Never throws. */
export function findJobs({ inputs, shared, digestOf }: JobSearch): Job[] {
  const xcatCommands = new Set(['bin', 'sbin'].flatMap((name) => inputs.names(`${xcatRoot}/${name}`)));
  return [...crontabJobs(inputs), ...periodicScripts(inputs), ...timers(inputs)].map(
    ({ file, place, name, commands, advice }): Job => {
      const text = withScripts(commands, inputs);
      // xcatha-setup knows by itself what to do on a passive node.
      const words = wordsOf(text.replace(/\bxcatha-setup\b[^;&|\n]*/g, ''));
      const command = words.find((word) =>
        xcatCommands.has(word.replace(/^(\/opt\/xcat|\$\{?XCATROOT\}?)\/s?bin\//, '')),
      );
      const path = shared.find((one) => words.some((word) => isBelow(word, [one])));
      const does = command ? `runs ${basename(command)}` : path && `uses ${path}`;
      const isGuarded = words.includes('--is-active');
      return {
        ...{ file, place, id: digestOf('job', name), digest: digestOf(name, text) },
        isForXcat: isGuarded || does !== undefined,
        unguarded: does === undefined || isGuarded ? undefined : { does, advice },
      };
    },
  );
}

function wordsOf(text: string): string[] {
  return text.split(/[\s;&|<>()`'"=,]+/);
}

function codeLines(text: string): string[] {
  return textLines(text)
    .map((line) => line.replace(/(^|\s)#.*/, '').trim())
    .filter(Boolean);
}

/** Adds the code of the site's scripts that the commands name by their paths, or that are in /usr/local. */
function withScripts(commands: string, inputs: Inputs): string {
  const local = ['/usr/local/sbin', '/usr/local/bin'].flatMap((directory) =>
    inputs.names(directory).map((name) => [name, `${directory}/${name}`] as const),
  );
  const pathOf = new Map(local);
  const texts = [commands];
  const seen = new Set<string>();
  // The iteration includes the texts that it adds.
  for (const text of texts) {
    for (const path of wordsOf(text).map((word) => pathOf.get(word) ?? word)) {
      if (!path.startsWith('/') || seen.has(path) || texts.length > scriptLimit) continue;
      seen.add(path);
      if (isBelow(path, [...packaged, ...notFiles])) continue;
      const stats = inputs.stats(path);
      if (!stats) inputs.watch(path);
      if (!stats?.isFile() || !((stats.mode & 0o111) !== 0 || /\.(sh|pl|py)$/.test(path))) continue;
      const script = inputs.text(path);
      if (script !== undefined && !script.includes('\0')) texts.push(codeLines(script).join('\n'));
    }
  }
  return texts.join('\n');
}

/** The files of a directory, without the copies that cron passes over. */
function cronFiles(inputs: Inputs, directory: string): string[] {
  return inputs
    .names(directory)
    .filter((name) => !/^[.#]|(~|,v?|\.(rpm\w+|dpkg-\w+|swp))$/.test(name))
    .map((name) => `${directory}/${name}`);
}

function crontabJobs(inputs: Inputs): Scheduled[] {
  const ofUsers = ['', '/crontabs', '/tabs'].flatMap((name) => cronFiles(inputs, `/var/spool/cron${name}`));
  return ['/etc/crontab', ...cronFiles(inputs, '/etc/cron.d'), ...ofUsers].flatMap((file) => {
    const owner = ofUsers.includes(file) ? basename(file) : undefined;
    const lines = textLines(inputs.text(file) ?? '');
    const variables = new Map(lines.flatMap((line) => assignmentIn(line)));
    return lines.flatMap((line, at): Scheduled[] => {
      const [, times, rest = ''] = /^\s*(@\w+|-?[\d*]\S*(?:\s+\S+){4})\s+(\S.*)$/.exec(line) ?? [];
      if (times === undefined) return [];
      const user = owner ?? rest.replace(/\s.*/, '');
      const command = (owner ? rest : rest.slice(user.length)).trim();
      // The command itself may hold a password. Only root can ask whether the node is active.
      const asRoot = user === 'root' ? 'COMMAND' : `runuser -l ${user} -c 'COMMAND'`;
      const isList = user === 'root' && /;|\|\||&\s/.test(command.replaceAll('&&', ''));
      const where = owner === undefined || owner === 'root' ? 'write' : 'move it to /etc/cron.d as';
      const advice = `${where}: ${times} ${owner === 'root' ? '' : 'root '}${guard} ${isList ? '|| exit 0;' : '&&'} ${asRoot}`;
      const commands = codeLines(command.replace(/\$\{?(\w+)\}?/g, (text, name) => variables.get(name) ?? text)).join();
      return [
        { file, place: `${file} line ${at + 1}`, name: `${user} ${command.replace(/\s+/g, ' ')}`, commands, advice },
      ];
    });
  });
}

function assignmentIn(line: string): [name: string, value: string][] {
  const [, name, value = ''] = /^\s*(\w+)\s*=\s*(.*)$/.exec(line) ?? [];
  return name === undefined ? [] : [[name, value]];
}

function periodicScripts(inputs: Inputs): Scheduled[] {
  const files = ['hourly', 'daily', 'weekly', 'monthly'].flatMap((period) => cronFiles(inputs, `/etc/cron.${period}`));
  return files.flatMap((file) => {
    const text = inputs.text(file);
    if (text === undefined || ((inputs.stats(file)?.mode ?? 0) & 0o111) === 0) return [];
    const advice = `begin the script with: ${guard} || exit 0`;
    return [{ file, place: file, name: basename(file), commands: codeLines(text).join('\n'), advice }];
  });
}

function timers(inputs: Inputs): Scheduled[] {
  const wanted = inputs.names(siteUnits).filter((name) => name.endsWith('.wants'));
  const enabled = wanted
    .flatMap((name) => inputs.names(`${siteUnits}/${name}`))
    .filter((name) => name.endsWith('.timer'));
  return [...new Set(enabled)].map((timer) => {
    const service = unitValues(inputs, timer, /^Unit$/).at(-1) ?? timer.replace(/timer$/, 'service');
    const values = unitValues(inputs, service, /^(Exec(Condition|Start\w*)|WorkingDirectory)$/);
    return {
      ...{ file: timer, place: timer, name: timer },
      commands: values.map((value) => value.replace(/^[-@+!:]+/, '')).join('\n'),
      // The plus runs it as root, whatever the unit's user.
      advice: `add to [Service] of ${service}: ExecCondition=+${guard}`,
    };
  });
}

/** The values of some settings in a unit's file and in the site's drop-ins. */
function unitValues(inputs: Inputs, unit: string, keys: RegExp): string[] {
  const names = [...new Set([unit, unit.replace(/@.*\./, '@.')])];
  const files = names.flatMap((name) => unitDirectories.map((directory) => `${directory}/${name}`));
  const main = files.map((file) => inputs.text(file)).find((text) => text !== undefined);
  const dropIns = names.flatMap((name) =>
    inputs
      .names(`${siteUnits}/${name}.d`)
      .filter((file) => file.endsWith('.conf'))
      .map((file) => inputs.text(`${siteUnits}/${name}.d/${file}`)),
  );
  return textLines([main, ...dropIns].join('\n').replaceAll('\\\n', ' '))
    .flatMap(assignmentIn)
    .flatMap(([key, value]) => (keys.test(key) ? value.trim() : []));
}
