/** An interface of a node, for which makehosts writes one line. */
export interface Interface {
  readonly address: string;
  readonly name: string;
  readonly domain: string;
  /** Separated by commas or blanks. */
  readonly aliases?: string | undefined;
}

/** The order of the names in a line. */
export interface LineForm {
  /** `-l`, or site.FQDNfirst */
  readonly longFirst?: boolean;
  /** `-o` */
  readonly aliasesFirst?: boolean;
  /** `-a`: each alias also with the domain. */
  readonly longAliases?: boolean;
}

/** Writes a line per interface. It replaces the first line with that address or name, or is appended. Other such lines are deleted. */
export function withInterfaces(
  lines: readonly string[],
  interfaces: readonly Interface[],
  form: LineForm = {},
): string[] {
  const isOf = matcher(interfaces);
  const pending = new Set(interfaces);
  const kept = lines.flatMap((line) => {
    const one = isOf(line);
    if (!one) return [line];
    return pending.delete(one) ? [lineOf(one, form)] : [];
  });
  return [...kept, ...[...pending].map((one) => lineOf(one, form))];
}

/** `-d`: takes out every line that has the address or name of an interface, whoever wrote it. */
export function withoutInterfaces(lines: readonly string[], interfaces: readonly Interface[]): string[] {
  const isOf = matcher(interfaces);
  return lines.filter((line) => !isOf(line));
}

/** Of a line's names only the first counts, with or without its domain, and only beside an IPv4 address. */
function matcher(interfaces: readonly Interface[]): (line: string) => Interface | undefined {
  const byAddress = new Map(interfaces.map((one) => [one.address, one]));
  const byName = new Map(interfaces.map((one) => [one.name, one]));
  return (line) => {
    const [address = '', first = ''] = line.split(/\s+/);
    const named = /^[\d.]+$/.test(address) ? (byName.get(first) ?? byName.get(first.replace(/\..*/, ''))) : undefined;
    return byAddress.get(address) ?? named;
  };
}

/** Four fields with a blank between them, also where one is empty. The first alias with a dot becomes the long name. */
function lineOf({ address, name, domain, aliases = '' }: Interface, form: LineForm): string {
  const short = name.endsWith(`.${domain}`) ? name.slice(0, -domain.length - 1) : name;
  const given = aliases.trim().split(/[, ]/).filter(Boolean);
  const long = given.find((alias) => alias.includes('.')) ?? (domain && `${short}.${domain}`);
  const plain = given.map((alias) => (alias === long || alias === short ? '' : alias));
  const qualified = plain
    .filter((alias) => form.longAliases && /^[^.]+$/.test(alias))
    .map((alias) => `${alias}.${domain}`);
  const others = [...qualified.reverse(), ...plain].join(' ');
  if (form.longFirst) return [address, long, short, others].join(' ');
  return (form.aliasesFirst ? [address, others, long, short] : [address, short, long, others]).join(' ');
}
