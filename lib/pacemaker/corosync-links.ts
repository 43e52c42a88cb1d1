import { runForOutput } from '../host/programs/run';
import type { Deadline } from '../ocf/deadline';
import { corosyncLinks } from './corosync';

/** A link on which this node does not reach another. */
export interface DeadLink {
  readonly node: string;
  readonly link: number;
  /** That of the other node. */
  readonly address: string;
}

/**
 * Asks corosync which of its links are down. A node that it does not reach on any link is left out: that one is offline. `text` is that of
 * corosync.conf. @throws Failure as runForOutput.
 */
export async function deadLinks(text: string, thisNode: string, deadline: Deadline): Promise<DeadLink[]> {
  const links = corosyncLinks(text).filter(({ node }) => node !== thisNode);
  if (new Set(links.map(({ link }) => link)).size < 2) return [];
  // Unlike the output of corosync-cfgtool, these keys are the same in all releases of corosync 3.
  const keys = await runForOutput('corosync-cmapctl', ['-m', 'stats', 'stats.knet.'], { deadline, timeoutMs: 5000 });
  const states = [...keys.matchAll(/^stats\.knet\.node(\d+)\.link(\d)\.connected \(u8\) = (\d)$/gm)];
  const inState = (wanted: string) =>
    links.filter((one) =>
      states.some(([, id, link, state]) => id === one.id && Number(link) === one.link && state === wanted),
    );
  const reached = inState('1').map(({ node }) => node);
  return inState('0')
    .filter(({ node }) => reached.includes(node))
    .map(({ node, link, address }) => ({ node, link, address }));
}
