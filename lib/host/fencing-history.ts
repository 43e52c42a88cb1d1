import type { Deadline } from '../ocf/deadline';
import { run } from './programs/run';

/** What is used here of stonith_admin's XML. */
interface History {
  readonly 'pacemaker-result'?: { readonly list?: readonly { readonly fence_event?: readonly Event[] }[] };
}

interface Event {
  readonly $: Readonly<Record<string, string>>;
}

/**
 * When a node was last fenced successfully, or confirmed to be off by an administrator, in seconds since 1970. Undefined where the cluster
 * remembers no such event, or cannot be asked.
 */
export async function lastFenced(node: string, deadline: Deadline): Promise<number | undefined> {
  const words = ['--history', node, '--verbose', '--output-as=xml'];
  const { code, stdout } = await run('stonith_admin', words, { deadline, timeoutMs: 5000, env: { TZ: 'UTC' } });
  if (code !== 0) return undefined;
  const { parseStringPromise } = await import('xml2js');
  const document = (await parseStringPromise(stdout).catch(() => undefined)) as History | null | undefined;
  const { list = [] } = document?.['pacemaker-result'] ?? {};
  const times = (list[0]?.fence_event ?? [])
    .map((event) => event.$)
    .filter(({ target, status, action }) => target === node && status === 'success' && action !== 'on')
    .map(({ completed = '' }) => Date.parse(completed) / 1000)
    .filter((time) => !Number.isNaN(time));
  return times.length === 0 ? undefined : Math.max(...times);
}
