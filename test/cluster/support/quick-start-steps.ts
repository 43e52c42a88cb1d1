import { Bmcs, bmcPassword, type Lab, type LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';
import { type } from './backup-steps';
import { installStep, setUpCommands } from './guide-commands';

// Steps of docs/guide/install.md that the tests and the benchmark share.

/** Runs commands of the page; returns what they printed. */
export async function follow(node: LabNode, commands: readonly string[] = []): Promise<string> {
  if (commands.length === 0) throw new Error('the page lacks a block of commands');
  let output = '';
  for (const command of commands) output += await type(node, command);
  return output;
}

/** Creates the cluster from the page's corosync.conf. Corosync and Pacemaker must not be running. */
export async function createCluster(lab: Lab): Promise<void> {
  const [, corosyncConf = [], makeKey, start] = installStep('Create the cluster', 'debian.md');
  for (const node of lab.nodes) await node.writeFile('/etc/corosync/corosync.conf', `${corosyncConf.join('\n')}\n`);
  await follow(lab.node('mn1'), makeKey);
  await lab.node('mn1').run(['cp', '--archive', '/etc/corosync/authkey', '/shared']);
  await lab.node('mn2').run(['mv', '/shared/authkey', '/etc/corosync']);
  for (const node of lab.nodes) await follow(node, start);
}

/** Gives the hosts BMCs, and follows that step of the page. Throws unless the page's commands report that both hosts are on. */
export async function prepareFencing(lab: Lab): Promise<Bmcs> {
  const bmcs = await Bmcs.start(lab);
  const [createFile, askBmcs] = installStep('Prepare fencing');
  const mn1 = lab.node('mn1');
  await follow(mn1, createFile);
  await mn1.run(['tee', '/root/ipmi.password'], { input: `${bmcPassword}\n` });
  const answers = await follow(mn1, askBmcs);
  if (answers.match(/^Status: ON$/gm)?.length !== 2) throw new Error(`the BMCs answered: ${answers}`);
  return bmcs;
}

export async function setUpPair(lab: Lab): Promise<void> {
  const { onFirst, onSecond } = setUpCommands();
  await follow(lab.node('mn1'), onFirst);
  await follow(lab.node('mn2'), onSecond);
}

/** With --ping, a move to a node that has just joined is refused until the CIB has that node's attribute. */
export function waitForPing(node: LabNode): Promise<void> {
  const query = ['crm_attribute', '--query', '--quiet', '--lifetime', 'reboot', '--name', 'xcat-ping'];
  const reaches = async () => Number((await node.exec(query)).stdout) > 0;
  return waitUntil(reaches, 120_000, `${node.name} reaches the network`);
}
