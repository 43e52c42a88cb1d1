import { run } from '../host/programs/run';
import type { Deadline } from '../ocf/deadline';
import { corosyncValues } from './corosync';

/** A node in corosync's membership. */
interface Member {
  /** The same as its id in the CIB. */
  readonly id: string;
  readonly votes: number;
  /** Its corosync-qdevice: whether it runs, and whether it has the vote of the quorum device. */
  readonly device: 'voting' | 'not-voting' | 'absent';
}

/** The votes as corosync counts them now. */
export interface Votes {
  /** The votes that a partition needs; 1 with two_node. */
  readonly quorum: number;
  /** The votes of the whole cluster, including those of absent nodes. */
  readonly expected: number;
  /** Whether auto_tie_breaker is in effect. */
  readonly hasTieBreaker: boolean;
  /** The votes that the quorum device can give; 0 if there is none. */
  readonly deviceVotes: number;
  readonly members: readonly Member[];
}

/** Asks votequorum. Undefined if it does not answer. */
export async function queryVotes(deadline: Deadline): Promise<Votes | undefined> {
  // The exit code is not 0 without quorum.
  return parseVotes((await run('corosync-quorumtool', ['-s', '-p', '-i'], { deadline, timeoutMs: 5000 })).stdout);
}

export function parseVotes(text: string): Votes | undefined {
  const number = (label: string) => Number(new RegExp(`^${label}: +(\\d+)`, 'm').exec(text)?.[1]);
  const members = [...text.matchAll(/^ *([1-9]\d*) +(\d+) +(\S+)/gm)].map(([, id = '', votes, flags = '']): Member => {
    return { id, votes: Number(votes), device: deviceState(flags) };
  });
  if (Number.isNaN(number('Quorum')) || members.length === 0) return undefined;
  return {
    quorum: number('Quorum'),
    expected: number('Expected votes'),
    hasTieBreaker: /^Flags:.*\bAutoTieBreaker\b/m.test(text),
    deviceVotes: Number(/^ *0 +\d+ .*\(votes (\d+)\)/m.exec(text)?.[1] ?? /^ *0 +(\d+) /m.exec(text)?.[1] ?? 0),
    members,
  };
}

/** Reads a member's column Qdevice, in which A means alive and V means voting. */
function deviceState(flags: string): Member['device'] {
  if (flags.startsWith('A,V,')) return 'voting';
  return flags.startsWith('A,') ? 'not-voting' : 'absent';
}

/** Whether the other members keep quorum when the one with this id is lost. `corosync` is the text of corosync.conf. */
export function keepsQuorumWithout(votes: Votes, lostId: string, corosync: string): boolean {
  const survivors = votes.members.filter(({ id }) => id !== lostId);
  const own = survivors.reduce((sum, member) => sum + member.votes, 0);
  const total = own + (survivors.some(({ device }) => device === 'voting') ? votes.deviceVotes : 0);
  if (total >= votes.quorum) return true;
  return votes.hasTieBreaker && 2 * total === votes.expected && tieBreaker(votes, corosync) !== lostId;
}

/** The member whose half wins with auto_tie_breaker. */
function tieBreaker({ members }: Votes, corosync: string): string | undefined {
  const ids = members.map(({ id }) => id).sort((one, other) => Number(one) - Number(other));
  const setting = corosyncValues(corosync, 'quorum.auto_tie_breaker_node').at(-1);
  if (setting === 'highest') return ids.at(-1);
  return setting?.split(/\s+/).find((id) => ids.includes(id)) ?? ids[0];
}
