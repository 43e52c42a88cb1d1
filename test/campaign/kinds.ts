import { setTimeout as sleep } from 'node:timers/promises';
import { xcatdPsTitles } from '../../lib/resources/services/xcatd/service';
import { isIdle } from '../bench/idle';
import { beginReloadLoop } from '../cluster/faults/reload-loop';
import type { Site } from '../cluster/support/site';
import { DeadStorage } from '../conformance/dead-storage';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { killAgent } from './agents';
import type { InjectedFault, Kind, Scene } from './fault';
import type { Random } from './random';

const plannedMove: Kind = {
  name: 'planned move',
  weight: 4,
  may: ['a move'],
  leavesOneWell: true,
  requestsMove: true,
  inject: beginMove,
};

const moveDuringReloads: Kind = {
  ...plannedMove,
  name: 'planned move while systemd reloads',
  inject: async (scene) => {
    const endReloads = await beginReloadLoop([scene.active, scene.passive]);
    const move = await beginMove(scene).catch(async (error: unknown) => {
      await endReloads();
      throw error;
    });
    return { ...move, tidy: async () => move.tidy?.().finally(endReloads) };
  },
};

/** All single faults. */
export const kinds: readonly Kind[] = [
  {
    name: 'power cut: active node',
    weight: 6,
    may: ['a move', 'fencing'],
    leavesOneWell: true,
    inject: ({ active }) => cutPower(active),
  },
  {
    name: 'power cut: passive node',
    weight: 2,
    may: ['fencing'],
    leavesOneWell: true,
    inject: ({ passive }) => cutPower(passive),
  },
  {
    name: 'power cut: both nodes',
    weight: 2,
    may: ['a move', 'fencing'],
    leavesOneWell: false,
    inject: async ({ active, passive }) => {
      const nodes = [active, passive];
      const injected = await cutPower(...nodes);
      return { ...injected, mend: async () => void (await Promise.all(nodes.map((node) => node.boot()))) };
    },
  },
  {
    name: 'power cut: active node, fence device fails',
    weight: 2,
    may: ['a move', 'fencing'],
    leavesOneWell: false,
    inject: async ({ site, active }, random) => {
      site.lab.setFencing('refuse');
      await active.powerCut();
      return lasting(random.between(5, 40), active.name, async () => site.lab.setFencing('work'));
    },
  },
  {
    name: 'LAN cable pulled: active node',
    weight: 3,
    may: ['a move'],
    leavesOneWell: true,
    inject: ({ active }, random) => pullCables(random.between(3, 40), [active], ['lan']),
  },
  {
    name: 'LAN cable pulled: passive node',
    weight: 1,
    may: [],
    leavesOneWell: true,
    inject: ({ passive }, random) => pullCables(random.between(3, 40), [passive], ['lan']),
  },
  {
    name: 'LAN cable pulled: both nodes',
    weight: 3,
    may: ['a move'],
    leavesOneWell: false,
    inject: ({ active, passive }, random) => pullCables(random.between(5, 45), [active, passive], ['lan']),
  },
  {
    name: 'corosync cable pulled',
    weight: 2,
    may: ['a move', 'fencing'],
    leavesOneWell: true,
    inject: ({ active }, random) => pullCables(random.between(1, 30), [active], ['cluster']),
  },
  {
    name: 'all cables pulled: active node',
    weight: 2,
    may: ['a move', 'fencing'],
    leavesOneWell: true,
    inject: ({ active }, random) => pullCables(random.between(3, 40), [active], ['lan', 'cluster']),
  },
  {
    name: 'storage hangs: active node',
    weight: 1,
    may: ['a move', 'fencing', 'a failed stop'],
    leavesOneWell: true,
    inject: hangStorage,
  },
  {
    name: 'storage pauses: active node',
    weight: 2,
    may: [],
    leavesOneWell: false,
    inject: ({ site, active }, random) => pauseStorage(site, [active], random),
  },
  {
    name: 'storage pauses: both nodes',
    weight: 1,
    may: [],
    leavesOneWell: false,
    inject: ({ site, active, passive }, random) => pauseStorage(site, [active, passive], random),
  },
  {
    name: 'a daemon is killed',
    weight: 6,
    // After the third failure in an hour.
    may: ['a move'],
    leavesOneWell: true,
    inject: ({ site, active }, random) => signal(active, 'KILL', random.pick(daemons(site))),
  },
  {
    name: 'a daemon is stopped (SIGSTOP)',
    weight: 4,
    may: ['a move'],
    leavesOneWell: true,
    inject: ({ site, active }, random) => signal(active, 'STOP', random.pick(daemons(site))),
  },
  {
    name: 'an agent is killed: monitor',
    weight: 2,
    may: ['a move'],
    leavesOneWell: true,
    inject: async ({ active }) => ({ what: `${active.name}, ${await killAgent(active, ['monitor'])}` }),
  },
  {
    name: 'an agent is killed: start or stop',
    weight: 4,
    may: ['a move', 'fencing', 'a failed stop'],
    leavesOneWell: true,
    requestsMove: true,
    inject: async (scene, random) => {
      const [node, action] = random.pick([[scene.active, 'stop'] as const, [scene.passive, 'start'] as const]);
      const delayMs = random.between(0, 400);
      // Beside another fault the node may have no power any more. The move's constraint has to be cleared all the same.
      const killed = killAgent(node, [action], () => sleep(delayMs)).catch((error: unknown) => {
        if (node.hasPower()) throw error;
        return 'no longer possible';
      });
      const [agent, { tidy }] = await Promise.all([killed, beginMove(scene)]);
      return { what: `${node.name}, ${agent}`, tidy };
    },
  },
  {
    name: 'a cluster daemon is killed',
    weight: 4,
    may: ['a move', 'fencing', 'a failed stop'],
    leavesOneWell: true,
    inject: ({ active, passive }, random) =>
      signal(random.pick([active, passive]), 'KILL', random.pick(clusterPrograms)),
  },
  plannedMove,
];

/** Draws a fault: one of a kind, two at once, one in the middle of a move, or a move while systemd reloads. */
export function draw(random: Random): Kind {
  const chance = random.next();
  if (chance >= 0.95) return moveDuringReloads;
  const one = chance < 0.1 ? plannedMove : pickBut(undefined, random);
  if (chance >= 0.2) return one;
  const pauseMs = one === plannedMove ? random.between(0, 6000) : 0;
  const name = one === plannedMove ? 'a fault during a move' : 'two faults at once';
  return together(name, [one, pickBut(one, random)], pauseMs);
}

function pickBut(unwanted: Kind | undefined, random: Random): Kind {
  return random.pick(
    kinds.filter((kind) => kind !== unwanted),
    ({ weight }) => weight,
  );
}

/**
 * Combines faults, with a pause between them (ms). A later one may find its target already gone. Two faults may affect both nodes; a move
 * affects neither.
 */
function together(name: string, parts: readonly Kind[], pauseMs: number): Kind {
  return {
    name,
    weight: 0,
    may: parts.flatMap(({ may }) => may),
    leavesOneWell: parts.includes(plannedMove) && parts.every(({ leavesOneWell }) => leavesOneWell),
    requestsMove: parts.some(({ requestsMove }) => requestsMove),
    inject: async (scene, random) => {
      const faults: InjectedFault[] = [];
      for (const part of parts) {
        if (faults.length > 0) await sleep(pauseMs);
        const injected = await part.inject(scene, random).catch((error: unknown) => {
          if (scene.site.lab.nodes.every((node) => node.hasPower())) throw error;
          return { what: 'no longer possible' };
        });
        faults.push({ ...injected, what: `${part.name} (${injected.what})` });
      }
      return {
        what: faults.map(({ what }) => what).join(' + '),
        mend: async () => void (await Promise.all(faults.map(({ mend }) => mend?.()))),
        tidy: async () => void (await Promise.all(faults.map(({ tidy }) => tidy?.()))),
      };
    },
  };
}

async function cutPower(...nodes: readonly LabNode[]): Promise<InjectedFault> {
  await Promise.all(nodes.map((node) => node.powerCut()));
  return { what: namesOf(nodes) };
}

async function pullCables(
  seconds: number,
  nodes: readonly LabNode[],
  cables: readonly ('lan' | 'cluster')[],
): Promise<InjectedFault> {
  const each = (change: (node: LabNode, cable: 'lan' | 'cluster') => Promise<void>) =>
    Promise.all(nodes.flatMap((node) => cables.map((cable) => change(node, cable))));
  await each((node, cable) => node.cutNetwork(cable));
  return lasting(seconds, namesOf(nodes), async () => {
    await each((node, cable) => node.restoreNetwork(cable));
  });
}

/** The hang outlasts `stall_timeout`. It ends when the node has been replaced, or after six minutes if another fault prevents that. */
async function hangStorage({ site, active }: Scene): Promise<InjectedFault> {
  const storage = await DeadStorage.at(active, site.directory);
  const isElsewhere = () => !active.hasPower() || site.holders().some((name) => name !== active.name);
  return {
    what: active.name,
    mend: async () => {
      await waitUntil(isElsewhere, 360_000, `${active.name} is replaced`).catch(() => undefined);
      if (active.hasPower()) await storage.end().catch(() => undefined);
    },
  };
}

/** The default `stall_timeout` must let these pass. */
async function pauseStorage(site: Site, nodes: readonly LabNode[], random: Random): Promise<InjectedFault> {
  const seconds = random.between(5, 90);
  // Another fault may have cut a node's power. The storage then pauses only on the other node.
  const attempts = await Promise.allSettled(
    nodes.map(async (node) => ({ node, storage: await DeadStorage.at(node, site.directory) })),
  );
  const hung = attempts.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
  if (hung.length === 0) throw new Error('no node has power');
  return lasting(seconds, namesOf(hung.map(({ node }) => node)), async () => {
    // A fenced node no longer has the hung mount.
    await Promise.all(hung.map(({ node, storage }) => node.hasPower() && storage.resume().catch(() => undefined)));
  });
}

/** What is stopped or killed, as pkill finds it: the oldest process is the main one. */
function daemons({ engine }: Site): string[] {
  const ofXcatd = xcatdPsTitles.map((title) => `^${title}`);
  const server = engine.server ? [`/${engine.server.program}( |$)`] : [];
  return [...ofXcatd, '/named( |$)', 'dhcpd( |$)', 'conserver( |$)', ...server];
}

const clusterPrograms = ['corosync', 'pacemakerd', 'pacemaker-based', 'pacemaker-controld', 'pacemaker-execd'].map(
  (program) => `/${program}( |$)`,
);

async function signal(node: LabNode, name: 'KILL' | 'STOP', pattern: string): Promise<InjectedFault> {
  const { code } = await node.exec(['pkill', `-${name}`, '--oldest', '--full', '--', pattern]);
  const program = pattern.replaceAll(/^\^|^\/|\( \|\$\)$/g, '');
  return { what: `${node.name}, ${program}${code === 0 ? '' : ' (did not run)'}` };
}

/** Asks the cluster for a move, as an administrator does; the constraint is cleared afterwards, also when the move failed. */
async function beginMove({ site, active, passive }: Scene): Promise<InjectedFault> {
  const ask = (...words: readonly string[]) => anywhere(site, ['crm_resource', '--resource', 'g-xcat', ...words]);
  await ask('--move', '--node', passive.name);
  return {
    what: `${active.name} to ${passive.name}`,
    tidy: async () => {
      await waitForMove(site);
      await ask('--clear');
    },
  };
}

/** Waits until the cluster has finished a move or given up on it, for 40 s at most. It is also idle for a moment between two transitions. */
async function waitForMove(site: Site): Promise<void> {
  const deadline = performance.now() + 40_000;
  for (let idlePolls = 0; idlePolls < 2 && performance.now() < deadline;) {
    await sleep(1000);
    idlePolls = (await isIdle(site)) ? idlePolls + 1 : 0;
  }
}

/** Runs a command of the cluster on a node where it works. */
async function anywhere(site: Site, command: readonly string[]): Promise<void> {
  const works = async () => {
    for (const node of site.lab.nodes.filter((candidate) => candidate.hasPower())) {
      const answer = await node.exec(command, { timeoutMs: 10_000 }).catch(() => undefined);
      // Its answer may have been lost, and the cluster does not do it twice.
      if (answer?.code === 0 || answer?.stderr.includes('already')) return true;
    }
    return false;
  };
  await waitUntil(works, 120_000, `a node's cluster does ${command.join(' ')}`);
}

function lasting(seconds: number, what: string, end: () => Promise<void>): InjectedFault {
  return {
    what: `${what}, ${seconds} s`,
    mend: async () => {
      await sleep(seconds * 1000);
      await end();
    },
  };
}

function namesOf(nodes: readonly LabNode[]): string {
  return nodes.map(({ name }) => name).join(' and ');
}
