import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { socketDirectory, socketDirectoryInNode } from './fencing';
import { type InstanceRecord, instanceDirectory, switchNamespace } from './instance';
import type { Machine } from './machine';
import { network, secondNetwork } from './network';

/** The directory that an instance's nodes share, on the host; the nodes see it as /shared. */
export function sharedDirectory(instance: string): string {
  return join(instanceDirectory(instance), 'shared');
}

/** The directory of one machine of an instance: its disk, its console. */
export function machineDirectory(instance: string, machine: string): string {
  return join(instanceDirectory(instance), 'machines', machine);
}

/** A node as a machine. */
export function nodeMachine(lab: InstanceRecord, node: string): Machine {
  const { name: instance, nodes } = lab;
  const binds = [
    `--bind=${sharedDirectory(instance)}:/shared`,
    powerSwitchBind(instance),
    // The distribution's own Node is too old for the script build of xcatha.
    `--bind-ro=${process.execPath}:/usr/bin/node`,
    ...(existsSync('/dev/fuse') ? ['--bind=/dev/fuse'] : []),
  ];
  const index = nodes.indexOf(node);
  const cluster = { port: `cluster-${index}`, card: network.clusterCard, bridge: network.clusterBridge };
  const extraCables = { ...(lab.clusterNetwork && { cluster }), ...secondCable(lab, `second-${index}`) };
  return { ...machineBasics(instance, node), extraCables, binds, runs: ['--boot'] };
}

/** The client outside the cluster: a machine on the same switch that only waits for commands. */
export function outsideMachine(lab: InstanceRecord): Machine {
  const extraCables = secondCable(lab, 'second-outside');
  const binds = [powerSwitchBind(lab.name)];
  return { ...machineBasics(lab.name, 'outside'), extraCables, binds, runs: ['--as-pid2', 'sleep', 'infinity'] };
}

function powerSwitchBind(instance: string): string {
  return `--bind=${socketDirectory(instance)}:${socketDirectoryInNode}`;
}

function secondCable(lab: InstanceRecord, port: string): Machine['extraCables'] {
  return lab.secondNetwork ? { second: { port, card: secondNetwork.card, bridge: secondNetwork.bridge } } : {};
}

function machineBasics(instance: string, name: string): Omit<Machine, 'extraCables' | 'binds' | 'runs'> {
  const directory = machineDirectory(instance, name);
  return {
    id: `${instance}-${name}`,
    hostname: name,
    root: join(directory, 'root'),
    consoleLog: join(directory, 'console.log'),
    switchNamespace: switchNamespace(instance),
  };
}
