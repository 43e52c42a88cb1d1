import type { Merge } from './decide';
import { type Entry, label } from './entries';

/** For /etc/subuid and /etc/subgid, a user's ranges as their first id and the one after their last. */
function rangesOf({ subIds = '/' }: Entry): [first: number, end: number][][] {
  return subIds
    .split('/')
    .map((part) =>
      [...part.matchAll(/(\d+):(\d+)/g)].map(([, first, count]) => [Number(first), Number(first) + Number(count)]),
    );
}

function overlap(one: Entry, other: Entry): boolean {
  const others = rangesOf(other);
  return rangesOf(one).some((ranges, file) =>
    ranges.some(([first, end]) => others[file]?.some((range) => range[0] < end && first < range[1])),
  );
}

/** Names the users that only this host has, and whose subordinate ids the merge has also given to another user. */
export function sharedRanges(merge: Merge): string[] {
  const hasRanges = ({ subIds = '/' }: Entry) => subIds !== '/';
  const arrived = [...merge.taken].flatMap((name) => merge.result(name) ?? []).filter(hasRanges);
  const hostsOwn = [...merge.own.values()].filter(
    (own) => hasRanges(own) && !merge.saved.has(own.name) && !merge.taken.has(own.name),
  );
  return hostsOwn.flatMap((own) => {
    const other = arrived.find((user) => overlap(own, user));
    return other
      ? `${label(own.name)} now shares subordinate ids with ${label(other.name)}: give it others in /etc/subuid and /etc/subgid`
      : [];
  });
}
