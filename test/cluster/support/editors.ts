import type { LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';

/** Adds a line to a file. */
type Editor = (node: LabNode, path: string, line: string) => Promise<unknown>;

const script =
  (text: string): Editor =>
  (node, path, line) =>
    node.run(['sh', '-ec', text, 'sh', path, line]);

/** The ways in which administrators and their tools write a file. Each causes other file system events. */
export const editors: Readonly<Record<string, Editor>> = {
  // With its defaults, vim renames the file to a backup, and creates a new one.
  vim: (node, path, line) => node.run(['vim.tiny', '-N', '-e', '-s', path], { input: `$append\n${line}\n.\nwq\n` }),
  'sed -i': (node, path, line) => node.run(['sed', '-i', `$a ${line}`, path]),
  'the shell': script('echo "$2" >>"$1"'),
  // As Ansible does, from another directory.
  'a rename': script('cp -p "$1" /root/edited; echo "$2" >>/root/edited; mv /root/edited "$1"'),
};

/** Waits until a record of the saved state, such as "hosts", contains a text. */
export function waitSaved(node: LabNode, directory: string, record: string, text: string): Promise<void> {
  const isSaved = async () => (await node.readFile(`${directory}/.xcatha/luggage/${record}.json`)).includes(text);
  return waitUntil(isSaved, 120_000, `"${text}" is saved for the next active node`);
}
