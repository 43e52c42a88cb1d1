/** A systemd service of the site that runs with the management node (--unit). */
export interface SiteUnit {
  /** Without `.service`. */
  readonly name: string;
  /** The management node moves when it cannot run on a node. */
  readonly critical: boolean;
}

/** The ids of their resources begin with this. */
export const unitPrefix = 'xcat-unit-';

/** The timeouts of their operations, s. By default systemd waits 90 s for a start, and for a stop 90 s after each of two signals. */
export const unitTimeouts = { monitor: 100, start: 100, stop: 200 } as const;

export function unitResourceId(name: string): string {
  return `${unitPrefix}${name.replaceAll('@', '_')}`;
}

/** Reads NAME[.service][:critical]. */
export function readUnit(text: string): SiteUnit {
  return { name: text.replace(/(\.service)?(:critical)?$/, ''), critical: text.endsWith(':critical') };
}

/** What is wrong with the text alone. */
export function unitTextProblem(text: string): string | undefined {
  const { name } = readUnit(text);
  const type = /\.(socket|target|timer|path|mount|automount|swap|slice|scope|device)$/.exec(name)?.[1];
  if (type !== undefined) return `is a ${type} unit: give a service`;
  if (/^\w[\w.-]{0,99}(@[\w.-]{1,99})?$/.test(name)) return undefined;
  return 'must be the name of a systemd service, optionally followed by :critical';
}

/** Each unit once, where it was named first. It is critical if any mention says so. */
export function mergeUnits(units: readonly SiteUnit[]): SiteUnit[] {
  return [...new Set(units.map(({ name }) => name))].map((name) => ({
    name,
    critical: units.some((unit) => unit.name === name && unit.critical),
  }));
}
