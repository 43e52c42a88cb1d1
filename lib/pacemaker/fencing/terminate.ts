import { run } from '../../host/programs/run';
import type { Deadline } from '../../ocf/deadline';

// Pacemaker fences a member node that has the transient attribute `terminate`, in its next transition, and then erases the attribute.
// It is written to the CIB directly: the attribute manager does not write values for a node whose Pacemaker is stopped, but keeps them
// until that node returns, which would then be fenced.

/** Distinguishes our request from an administrator's. */
const idPrefix = 'xcatha-terminate-';
const timeoutMs = 5000;

/** Asks Pacemaker to fence the node with this id. Returns whether the request is in the CIB. */
export async function requestFencing(id: string, deadline: Deadline): Promise<boolean> {
  const pair = `<nvpair id="${idPrefix}${id}" name="terminate" value="true"/>`;
  const set = `<instance_attributes id="status-${id}">${pair}</instance_attributes>`;
  const xml = `<node_state id="${id}"><transient_attributes id="${id}">${set}</transient_attributes></node_state>`;
  const args = ['--modify', '--scope', 'status', '--xml-text', xml];
  return (await run('cibadmin', args, { deadline, timeoutMs })).code === 0;
}

/** Removes our request, if there is one. Never throws. */
export async function withdrawFencingRequest(): Promise<void> {
  const xpath = `//transient_attributes//nvpair[starts-with(@id,'${idPrefix}')]`;
  await run('cibadmin', ['--delete', '--xpath', xpath], { timeoutMs });
}
