import type { LabNode } from '../../lab';

/** The result of `xcatha-setup status`, with each wrapped sentence on one line. Commands stay on their own lines. */
export async function statusOn(node: LabNode, timeoutMs = 120_000): Promise<{ code: number; stdout: string }> {
  const { code, stdout } = await node.exec(['xcatha-setup', 'status'], { timeoutMs });
  return { code, stdout: stdout.replace(/(?<!^ {19}.*)\n {17}(?=\S)/gm, ' ') };
}
