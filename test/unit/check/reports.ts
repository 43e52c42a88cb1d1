import type { Comparison } from '../../../lib/readiness/comparison/facts';
import type { Digests } from '../../../lib/readiness/comparison/measure';
import type { Report } from '../../../lib/readiness/comparison/report';

const digests: Digests = {
  synclists: { '/etc/passwd': 'a' },
  plugins: { '/opt/xcat/lib/perl/xCAT_plugin/site.pm': 'b' },
  credentials: { alice: 'c' },
};

/** The reports of two nodes that agree, except for `changes` and `otherDigests` on mn1. mn1's report is a minute old. */
export function comparison(changes: Partial<Report> = {}, otherDigests: Partial<Digests> = {}): { known: Comparison } {
  const scope = { sources: ['/etc/passwd'], users: ['alice'], following: ['/install'] };
  const common = {
    scope,
    version: 1,
    forwarding: { 'net.ipv4.ip_forward': '1' },
    at: Date.parse('2026-11-25') / 1000 - 60,
  };
  const other = { ...common, node: 'mn1', key: 'one', digests: { two: { ...digests, ...otherDigests } }, ...changes };
  return { known: { own: { ...common, key: 'two', digests: { one: digests } }, others: [other], timerRuns: true } };
}
