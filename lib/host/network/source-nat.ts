import type { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { readLocalFile } from '../files/local-file';
import { isInstalled, runForOutput, runToEnd } from '../programs/run';
import { ipAsHex, isIPv4, type Network, prefixLength } from './ip-address';

// Whether this host masquerades for an IPv4 network. Container engines and libvirt have such rules too, but only for their own networks, or
// for packets with a mark.

/** The first and the last address, as numbers. */
type Range = readonly [number, number];

/** A rule of nftables or iptables. */
export interface NatRule {
  /** The name of its chain, made unique; `entry` for a chain at the postrouting hook. */
  readonly chain: string;
  readonly source?: { readonly ranges: readonly Range[]; readonly isNegated: boolean } | undefined;
  /** Whether it matches only on addresses, interfaces and new connections, which are the only ones that a NAT chain sees. */
  readonly isUnderstood: boolean;
  readonly translates: boolean;
  readonly jumps: readonly string[];
}

const entry = 'postrouting hook';
const ruleListingLimitMs = 15_000;

/** Asks nft and iptables. The legacy iptables is asked only if its table exists, because asking would create it. @throws Failure as runOk. */
export async function sourceNatRules(deadline: Deadline): Promise<NatRule[]> {
  const options = { deadline, timeoutMs: ruleListingLimitMs };
  const ofNft = isInstalled('nft') ? await runForOutput('nft', ['--json', 'list', 'ruleset'], options) : '';
  const hasLegacy = readLocalFile('/proc/net/ip_tables_names')?.split('\n').includes('nat');
  const legacy = isInstalled('iptables-legacy-save') ? 'iptables-legacy-save' : 'iptables-save';
  // EL8 has it only under the plain name.
  const current = isInstalled('iptables-nft-save') ? 'iptables-nft-save' : 'iptables-save';
  return [
    ...parseNftRules(ofNft),
    // The exit code is ignored: the program may be missing, and it fails for a table that nft has made.
    ...parseIptablesRules((await runToEnd(current, [], options)).stdout),
    ...parseIptablesRules(hasLegacy ? (await runToEnd(legacy, ['-t', 'nat'], options)).stdout : ''),
  ];
}

/** Whether a rule that applies to hosts of the network translates their source address. Undefined if that is unknown. */
export function isMasqueraded(rules: readonly NatRule[], network: Network): boolean | undefined {
  const understood = rules.filter(({ isUnderstood }) => isUnderstood);
  if (reachesTranslation(understood, network)) return true;
  return reachesTranslation(rules, network) ? undefined : false;
}

function reachesTranslation(rules: readonly NatRule[], network: Network): boolean {
  const [first, last] = rangeOf(network.ip, network.prefix);
  const applies = ({ source }: NatRule) => {
    if (source?.isNegated) return !source.ranges.some(([from, to]) => from <= first && to >= last);
    return source?.ranges.some(([from, to]) => from <= last && to >= first) ?? true;
  };
  const reached = new Set([entry]);
  for (const chain of reached) {
    for (const rule of rules.filter((one) => one.chain === chain && applies(one))) {
      if (rule.translates) return true;
      for (const next of rule.jumps) reached.add(next);
    }
  }
  return false;
}

/** Parses the table nat in the output of iptables-save. */
export function parseIptablesRules(text: string): NatRule[] {
  const lines = /^\*nat\n(.*?)^COMMIT/ms.exec(text)?.[1]?.split('\n') ?? [];
  return lines.flatMap((whole) => {
    const line = whole.replace(/ -m comment --comment ("(\\.|[^"\\])*"|\S+)/, '');
    const [, chain, matches = '', target = ''] = /^-A (\S+)(.*?) -[jg] (\S+)/.exec(line) ?? [];
    if (chain === undefined || matches.includes('-m mark --mark ')) return [];
    const [, negation, ip, mask = '32'] = /( !)? -s ([\d.]+)(?:\/(\S+))?/.exec(matches) ?? [];
    return {
      chain: chain === 'POSTROUTING' ? entry : chain,
      source: ip ? { ranges: [rangeOf(ip, prefixLength(mask) ?? 0)], isNegated: negation !== undefined } : undefined,
      isUnderstood: /^(( !)? -[sdio] \S+| -m (conntrack --ctstate|state --state) \S*NEW\S*)*$/.test(matches),
      translates: ['MASQUERADE', 'SNAT', 'NETMAP'].includes(target),
      jumps: [target],
    };
  });
}

interface NftObject {
  readonly family: string;
  readonly table: string;
  readonly name?: string;
  readonly chain?: string;
  readonly hook?: string;
  readonly elem?: readonly NftAddress[];
  readonly expr?: readonly NftStatement[];
}

interface NftStatement {
  readonly match?: NftMatch;
}

interface NftMatch {
  readonly op: string;
  readonly left: {
    readonly payload?: { readonly protocol: string; readonly field: string };
    readonly meta?: { readonly key: string };
    readonly ct?: { readonly key: string };
  };
  readonly right: NftAddress;
}

type NftAddress =
  | string
  | {
      readonly prefix?: { readonly addr: string; readonly len: number };
      readonly range?: readonly [string, string];
      readonly set?: readonly NftAddress[];
    };

/** Parses nft's JSON. What iptables-nft has added shows there as `xt`, and is left to parseIptablesRules. */
export function parseNftRules(json: string): NatRule[] {
  const items: Record<string, NftObject | undefined>[] = tryCall(() => JSON.parse(json).nftables) ?? [];
  const all = (kind: string) =>
    items.flatMap((item) => item[kind] ?? []).filter(({ family }) => /^(ip|inet)$/.test(family));
  const idOf = ({ family, table }: NftObject, name: string | undefined) => `${family} ${table} ${name}`;
  const hooked = all('chain').flatMap((chain) => (chain.hook === 'postrouting' ? [idOf(chain, chain.name)] : []));
  const sets = new Map(all('set').map((set) => [idOf(set, `@${set.name}`), set.elem ?? []]));
  return all('rule').flatMap((rule) => {
    const { expr = [] } = rule;
    if (expr.some((one) => typeof one !== 'object' || 'xt' in one)) return [];
    const matches = expr.flatMap(({ match }) => match ?? []);
    if (matches.some(isForOtherTraffic)) return [];
    const rangesOf = (address: NftAddress): Range[] => {
      if (typeof address === 'string')
        return isIPv4(address) ? [rangeOf(address, 32)] : (sets.get(idOf(rule, address)) ?? []).flatMap(rangesOf);
      if (address.prefix) return [rangeOf(address.prefix.addr, address.prefix.len)];
      if (address.range) return [[numberOf(address.range[0]), numberOf(address.range[1])]];
      return address.set?.flatMap(rangesOf) ?? [];
    };
    const source = matches.find((match) => subjectOf(match) === 'ip saddr');
    const jumps = [...JSON.stringify(expr).matchAll(/"(?:jump|goto)":\{"target":"([^"]+)"/g)];
    return {
      chain: hooked.includes(idOf(rule, rule.chain)) ? entry : idOf(rule, rule.chain),
      source: source && { ranges: rangesOf(source.right), isNegated: source.op === '!=' },
      isUnderstood: matches.every(isUnderstoodMatch),
      translates: expr.some((one) => 'masquerade' in one || 'snat' in one),
      jumps: jumps.map(([, target]) => idOf(rule, target)),
    };
  });
}

/** What a match tests, as nft writes it. Empty for an expression. */
function subjectOf({ left: { payload, meta, ct } }: NftMatch): string {
  if (payload) return `${payload.protocol} ${payload.field}`;
  return ct ? `ct ${ct.key}` : (meta?.key ?? '');
}

/** Whether a match requires IPv6 or a mark. */
function isForOtherTraffic(match: NftMatch): boolean {
  if (subjectOf(match).startsWith('ip6 ')) return true;
  return match.op !== '!=' && (match.right === 'ipv6' || JSON.stringify(match.left).includes('"mark"'));
}

function isUnderstoodMatch(match: NftMatch): boolean {
  const subject = subjectOf(match);
  if (subject === 'ct state') return match.op.startsWith('!') !== JSON.stringify(match.right).includes('"new"');
  return /^(ip [sd]addr|[io]if(name)?|nfproto)$/.test(subject);
}

function rangeOf(ip: string, prefix: number): Range {
  const size = 2 ** (32 - prefix);
  const first = Math.floor(numberOf(ip) / size) * size;
  return [first, first + size - 1];
}

function numberOf(ip: string): number {
  return Number.parseInt(ipAsHex(ip), 16);
}
