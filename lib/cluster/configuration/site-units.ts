import type { SiteUnit } from './followers';

/** Reads NAME[.service][:critical]. */
export function readUnit(text: string): SiteUnit {
  return { name: text.replace(/(\.service)?(:critical)?$/, ''), critical: text.endsWith(':critical') };
}

/** Returns the syntax error in a --unit value, if any. */
export function unitTextProblem(text: string): string | undefined {
  const { name } = readUnit(text);
  const type = /\.(socket|target|timer|path|mount|automount|swap|slice|scope|device)$/.exec(name)?.[1];
  if (type !== undefined) return `is a ${type} unit: give a service`;
  if (/^\w[\w.-]{0,99}(@[\w.-]{1,99})?$/.test(name)) return undefined;
  return 'must be the name of a systemd service, optionally followed by :critical';
}

/** Removes duplicates, keeping each unit's first position. A unit is critical if any of its entries is. */
export function mergeUnits(units: readonly SiteUnit[]): SiteUnit[] {
  return [...new Set(units.map(({ name }) => name))].map((name) => ({
    name,
    critical: units.some((unit) => unit.name === name && unit.critical),
  }));
}
