import { run } from '../host/programs/run';
import type { Deadline } from '../ocf/deadline';

// Transient node attributes. Pacemaker erases them when it stops on that node, so a missing one proves nothing.

const limitMs = 5000;

/** Sets an attribute of this node. A private one stays out of the CIB, so that it interrupts no transition. Never throws. */
export async function setAttribute(name: string, value: string, scope: 'public' | 'private'): Promise<void> {
  const words = ['--name', name, '--update', value, ...(scope === 'private' ? ['--private'] : ['--delay', '0'])];
  await run('attrd_updater', words, { timeoutMs: limitMs });
}

export async function deleteAttribute(name: string): Promise<void> {
  await run('attrd_updater', ['--name', name, '--delete', '--delay', '0'], { timeoutMs: limitMs });
}

/** Undefined where the node has no such attribute, or the query fails. */
export async function attributeOf(node: string, name: string, deadline: Deadline): Promise<string | undefined> {
  const words = ['--name', name, '--query', '--node', node];
  const { code, stdout } = await run('attrd_updater', words, { deadline, timeoutMs: limitMs });
  return code === 0 ? /\bvalue="([^"]+)"/.exec(stdout)?.[1] : undefined;
}
