import type { NodeListings } from '../../../../lib/readiness/comparison/facts';
import type { Listing, SectionName } from '../../../../lib/readiness/comparison/listing';

/** Digests by name, for each section that is to differ from the usual one. */
export type Digests = Partial<Record<SectionName, Record<string, string>>>;

const usual: Required<Digests> = {
  synclists: { '/etc/passwd': 'a' },
  credentials: { '~alice/.xcat': 'c' },
  named: {},
  xcat: { '/opt/xcat/lib/perl/xCAT_plugin/site.pm': 'b' },
  services: { '/etc/rsyslog.conf': 'd' },
  other: { '/etc/motd': 'e' },
  packages: { bash: '5.2' },
};

export function listing(changes: Partial<Listing> = {}, digests: Digests = {}): Listing {
  const networks = ['10.88.0.0/24', '10.99.0.0/16'];
  const tables = { sources: ['/etc/passwd'], named: [], users: ['alice'], networks, connected: ['10.88.0.0/24'] };
  const sections = Object.entries({ ...usual, ...digests }).map(([section, values]) => [
    section,
    { files: Object.fromEntries(Object.entries(values).map(([name, digest]) => [name, [digest, 0]])) },
  ]);
  return {
    isActive: false,
    scope: { shared: ['/install'], following: ['/install'], setUpAt: 0, tables },
    ignored: [],
    namingHosts: [],
    sections: { local: { files: {} }, ...Object.fromEntries(sections) },
    forwarding: { 'net.ipv4.ip_forward': '1' },
    routes: [{ to: '10.99.0.0/16', via: '10.88.0.250' }],
    servesTime: { '10.88.0.0/24': true },
    jobs: [],
    ownCopy: { files: [], count: 0, isSearched: true },
    ...changes,
  };
}

/** The reports of two nodes that agree, except for `changes` and `digests` on the other, mn1. Its report is a minute old. */
export function comparison(
  {
    node = 'mn1',
    at = Date.parse('2026-11-25') / 1000 - 60,
    ...changes
  }: Partial<Listing & { node: string; at: number }> = {},
  digests: Digests = {},
): { known: NodeListings } {
  return { known: { own: listing(), others: [{ node, at, listing: listing(changes, digests) }], timerRuns: true } };
}
