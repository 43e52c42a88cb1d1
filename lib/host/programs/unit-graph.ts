import { join } from 'node:path';
import type { Deadline } from '../../ocf/deadline';
import { iniSetting } from '../files/ini-file';
import { listPaths, readLocalFile } from '../files/local-file';
import { runForOutput } from './run';

// The dependencies between units, as systemd has loaded them. All names have their suffix.

/** A unit with its state and its dependencies. */
export interface GraphUnit {
  readonly id: string;
  /** The id and its aliases. */
  readonly names: readonly string[];
  /** It has a valid unit file, and is not masked. */
  readonly isLoaded: boolean;
  /** Active, or on the way up or down. */
  readonly isActive: boolean;
  /** `systemctl enable` has been run for it. Never true of a System V script. */
  readonly isEnabled: boolean;
  /** systemd has generated it from a System V script. */
  readonly isSysV: boolean;
  /** A socket with Accept=yes, which starts an instance of a template for each connection. */
  readonly accepts: boolean;
  /** Its name on the system bus; empty if it has none. */
  readonly busName: string;
  /** Its unit file and drop-ins. */
  readonly files: readonly string[];
  /** All units that it can start. */
  readonly starts: readonly string[];
  /** Those of them that it starts on demand, as a socket, timer or path unit. */
  readonly triggers: readonly string[];
  /** Those of them that it starts again whenever they stop. */
  readonly upholds: readonly string[];
  /** The units without which it does not start. */
  readonly requires: readonly string[];
  /** The units whose stop also stops this one. */
  readonly stopsWith: readonly string[];
}

/** A name on the system bus that D-Bus activates for any client. */
export interface BusService {
  readonly file: string;
  readonly name: string;
  /** Without a unit, D-Bus runs the program itself. */
  readonly unit: string | undefined;
}

export interface UnitGraph {
  /** By id and by alias. */
  readonly units: ReadonlyMap<string, GraphUnit>;
  readonly busServices: readonly BusService[];
}

export const bootTarget = 'default.target';

const starting = ['Wants', 'Requires', 'BindsTo', 'Upholds', 'Triggers', 'OnFailure', 'OnSuccess'];
const stopping = ['PartOf', 'Requires', 'BindsTo', 'StopPropagatedFrom'];
const requiring = ['Requires', 'BindsTo', 'Requisite'];
const states = ['Id', 'Names', 'LoadState', 'ActiveState', 'UnitFileState', 'SourcePath', 'Accept', 'BusName'];
const paths = ['FragmentPath', 'DropInPaths'];

const busDirectories = ['/etc', '/run', '/usr/local/share', '/usr/share', '/lib'].map((prefix) =>
  join(prefix, 'dbus-1/system-services'),
);

/**
 * Loads the active units, the `named` ones, and all that these, a boot or D-Bus can start. It follows dependencies forwards, because
 * properties such as WantedBy omit the units that systemd has no reason to keep loaded. @throws Failure as runForOutput; system errors.
 */
export async function loadUnitGraph(named: readonly string[], deadline: Deadline): Promise<UnitGraph> {
  const busServices = readBusServices();
  const units = new Map<string, GraphUnit>();
  const asked = new Set<string>();
  let next = ['*', bootTarget, ...named, ...busServices.flatMap(({ unit }) => unit ?? [])];
  while (next.length > 0) {
    for (const name of next) asked.add(name);
    const found = await showUnits(next, deadline);
    for (const unit of found) for (const name of unit.names) units.set(name, unit);
    next = [...new Set(found.flatMap(({ starts }) => starts))].filter((name) => !units.has(name) && !asked.has(name));
  }
  return { units, busServices };
}

/** A unit that is missing, masked or invalid, and the one that cannot start without it. */
export interface MissingRequirement {
  readonly unit: string;
  readonly requiredBy: string;
}

/** What these units require, directly or through others, and systemd cannot load. @throws Failure as runForOutput. */
export async function missingRequirements(names: readonly string[], deadline: Deadline): Promise<MissingRequirement[]> {
  const requiredBy = new Map<string, string | undefined>(names.map((name) => [name, undefined]));
  const missing: MissingRequirement[] = [];
  for (let next = names; next.length > 0;) {
    const found = await showUnits(next, deadline);
    const further = new Set<string>();
    for (const { id, isLoaded, requires } of found) {
      const dependent = requiredBy.get(id);
      if (!isLoaded && dependent !== undefined) missing.push({ unit: id, requiredBy: dependent });
      for (const name of requires.filter((one) => !requiredBy.has(one))) {
        requiredBy.set(name, id);
        further.add(name);
      }
    }
    next = [...further];
  }
  return missing;
}

async function showUnits(names: readonly string[], deadline: Deadline): Promise<GraphUnit[]> {
  const properties = `--property=${[...states, ...paths, ...new Set([...starting, ...stopping, ...requiring])].join(',')}`;
  const stdout = await runForOutput('systemctl', ['show', properties, '--', ...names], { deadline, timeoutMs: 60_000 });
  return stdout.split('\n\n').map(parseUnit);
}

function parseUnit(text: string): GraphUnit {
  const value = (property: string): string => new RegExp(`^${property}=(.*)$`, 'm').exec(text)?.[1] ?? '';
  // systemctl quotes a name that contains an escape sequence.
  const list = (property: string): string[] =>
    value(property)
      .replaceAll('\\\\', '\\')
      .match(/[^\s"]+/g) ?? [];
  const id = value('Id');
  const accepts = value('Accept') === 'yes';
  return {
    id,
    names: list('Names'),
    isLoaded: value('LoadState') === 'loaded',
    isActive: !['inactive', 'failed'].includes(value('ActiveState')),
    isEnabled: value('UnitFileState').startsWith('enabled'),
    isSysV: value('SourcePath').includes('/init.d/'),
    accepts,
    busName: value('BusName'),
    files: paths.flatMap(list),
    // systemd shows a template's dependencies only for an instance.
    starts: [...starting.flatMap(list), ...(accepts ? [`${templateName(id)}@connection.service`] : [])],
    triggers: list('Triggers'),
    upholds: list('Upholds'),
    requires: requiring.flatMap(list),
    stopsWith: stopping.flatMap(list),
  };
}

/**
 * Whether the files of `unit` have a dependency that starts `target`. systemd cannot tell that where a link adds the same dependency.
 * Throws system errors.
 */
export function wantsOrRequires(unit: GraphUnit, target: GraphUnit): boolean {
  const text = unit.files.map((file) => readLocalFile(file)).join('\n');
  const lines = text.replaceAll('\\\n', ' ').match(new RegExp(`^\\s*(${starting.join('|')})\\s*=.*`, 'gm')) ?? [];
  return lines.some((line) => line.split(/[\s=]+/).some((word) => target.names.includes(word)));
}

/** A unit's name without instance and suffix. */
export function templateName(id: string): string {
  return id.replace(/(@.*)?\.\w+$/, '');
}

function readBusServices(): BusService[] {
  const files = busDirectories.flatMap((directory) => listPaths(directory, /\.service$/));
  return files.map((file) => {
    const setting = (key: string) => iniSetting([file], 'D-BUS Service', key)?.value;
    // systemctl would fail on a name that no unit can have.
    const unit = setting('SystemdService')?.match(/^[\w:.\\-]+(@[\w:.\\-]+)?\.[a-z]+$/)?.[0];
    return { file, name: setting('Name') ?? '', unit };
  });
}
