import { network, nodeAddress } from './network';
import { paced } from './pace';

/**
 * The text of corosync.conf for these nodes. Each has a `name`, so that a changed host name does not change who it is; two
 * nodes need `two_node`, which also makes both wait for each other at the first start.
 */
export function corosyncConf(nodes: readonly string[], address: (index: number) => string = nodeAddress): string {
  const section = (name: string, lines: readonly string[]) => [`${name} {`, ...lines.map((line) => `  ${line}`), '}'];
  const member = (name: string, index: number) =>
    section('node', [`ring0_addr: ${address(index)}`, `name: ${name}`, `nodeid: ${index + 1}`]);
  // By default the token goes round 30 times after each message, which is most of corosync's processor time in a lab.
  const token = [`token: ${paced(1000)}`, 'seqno_unchanged_const: 3'];
  const lines = [
    ...section('totem', ['version: 2', `cluster_name: ${network.domain}`, 'transport: knet', ...token]),
    ...section('nodelist', nodes.flatMap(member)),
    ...section('quorum', ['provider: corosync_votequorum', ...(nodes.length === 2 ? ['two_node: 1'] : [])]),
    ...section('logging', ['to_syslog: yes', 'to_stderr: no']),
  ];
  return `${lines.join('\n')}\n`;
}
