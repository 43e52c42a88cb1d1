import { type Finding, warning } from '../findings/finding';
import { remedy } from '../findings/remedy';
import { truncateText } from '../ocf/failure';
import { maskKeys } from '../ocf/secrets';
import { runTool, runToolOk } from '../pacemaker/access';
import { type Cib, permanentAttributes } from '../pacemaker/cib';

// A drill that has failed on a node is noted in a permanent attribute of that node, which outlasts a reboot and shows on both nodes.

const attribute = 'xcatha-drill-failed';
const longestNote = 200;

/** The id of the reason that keeps such a node from being ready. */
export const failedDrillId = 'standby-drill';

/** @throws Failure as runToolOk. */
export async function noteFailedDrill(node: string, why: string): Promise<void> {
  // crmsh and pcs must be able to show and reload the value.
  const text = `${new Date().toISOString().slice(0, 16)}Z: ${maskKeys(why)}`.replace(/[^\w./:,()[\]-]+/g, ' ');
  await runToolOk('crm_attribute', [...wordsFor(node), `--update=${truncateText(text.trim(), longestNote)}`], {});
}

/** Never throws: `status` keeps showing a note that remains. */
export async function clearFailedDrill(node: string): Promise<void> {
  await runTool('crm_attribute', [...wordsFor(node), '--delete'], {}).catch(() => undefined);
}

export function failedDrillFinding(cib: Cib, node: string): Finding | undefined {
  const note = permanentAttributes(cib, node)[attribute];
  if (!note) return undefined;
  const clear = ['crm_attribute', ...wordsFor(node), '--delete'].join(' ');
  const advice = remedy`repair that, then repeat the drill: ${{ command: 'xcatha-failover --drill' }}; or, without a drill: ${{ command: clear }}`;
  return { ...warning(`the last drill failed on ${node} at ${note}`, advice), id: failedDrillId };
}

function wordsFor(node: string): string[] {
  return ['--node', node, '--name', attribute];
}
