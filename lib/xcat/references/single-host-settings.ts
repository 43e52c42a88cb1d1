import { wordsOf } from '../../ocf/parameters';
import { hostMatchers, type PairAddresses, type ResolvedNames } from './host-naming';
import { enabledRows, type TableRows } from './rows';

// Settings that name a physical host, and that no virtual address can replace: they grant access to a machine, or rely on a service that
// the cluster does not move. Extending them to the other host is the administrator's decision.

export const oneHostAdvice = 'name both hosts there, or neither';

const siteLists = ['dnsupdaters', 'forwarders', 'extntpservers'];
/** The services that xcatd sets up on a host in the servicenode table, apart from those that the cluster starts. */
const hostServices = ['ftpserver', 'ldapserver', 'proxydhcp', 'ipforward'];

/** The settings that name some of the hosts and not all, each as a sentence. */
export function oneHostWarnings(
  tables: TableRows,
  { hosts, virtual, hostname }: PairAddresses,
  resolved: ResolvedNames,
): string[] {
  const { includesHost } = hostMatchers(tables, [{ ...virtual[0], hostname }, ...virtual.slice(1)], resolved);
  return settings(tables).flatMap(([setting, names]) => {
    const named = hosts.filter((host) => names.some((name) => includesHost(host, name)));
    const others = hosts.filter((host) => !named.includes(host));
    if (named.length === 0 || others.length === 0) return [];
    const namedNodes = named.map(({ node }) => node).join(', ');
    const otherNodes = others.map(({ node }) => node).join(', ');
    return `${setting} names ${namedNodes} but not ${otherNodes}`;
  });
}

type Setting = readonly [title: string, names: readonly string[]];

function settings(tables: TableRows): Setting[] {
  const ofSite = enabledRows(tables, 'site')
    .filter(({ key = '' }) => siteLists.includes(key))
    .map(({ key, value = '' }): Setting => [`site.${key}`, wordsOf(value)]);
  const ofServices = hostServices.map((service): Setting => {
    const rows = enabledRows(tables, 'servicenode').filter((row) => /^(1|yes)$/i.test(row[service] ?? ''));
    return [`servicenode.${service}`, rows.flatMap(({ node }) => node ?? [])];
  });
  return [...ofSite, ...policySettings(tables), ...ofServices];
}

/** A policy rule names at most one host, so rules that differ only in the host count as one. */
function policySettings(tables: TableRows): Setting[] {
  const rules = new Map<string, Setting>();
  for (const { priority, host, name, commands, noderange, parameters, rule } of enabledRows(tables, 'policy')) {
    if (!host) continue;
    const meaning = [name, commands, noderange, parameters, rule].join('\0');
    const [title, names] = rules.get(meaning) ?? [`policy.host of rule ${priority}`, []];
    rules.set(meaning, [title, [...names, host]]);
  }
  return [...rules.values()];
}
