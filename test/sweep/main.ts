import { setTimeout as setFileTimeout } from 'tap';
import { SanDisk } from '../cluster/support/san-disk';
import { Site } from '../cluster/support/site';
import { type AgentNode, agentNode, runtimes } from '../conformance/agent-node';
import { databaseNames, sweptDatabase } from './databases';
import { FirstNode, type SweepTarget } from './ground';
import { NewDiskNode, ReplacingNode, replacingCalls } from './replacing-nodes';
import { isClean, summary } from './report';
import { RestoringNode } from './restoring-node';
import { sweepAll } from './run';
import { SecondNode, staysOnFirst } from './second-node';
import { type Recovery, recoveries, restoreRecoveries, SetupSweep } from './setup-sweep';
import { Stages } from './stages';
import { type Extent, modes, whole } from './strikes';
import { type Subject, subjectsOn } from './subjects';
import { TablesSweep } from './tables-sweep';

type DatabaseName = (typeof databaseNames)[number];

/** POINT and PART select from all points, not from the sample. */
const isFull = Boolean(process.env.FULL || process.env.POINT || process.env.PART);

/** The number of points for each action and mode in the default sweep, which has to end within an hour. */
const sampleSizes = { agent: 20, services: 12, setup: 4 };

/** Kills the agents, the set-up and a restore at their steps, or makes those fail. docs/lab.md describes the variables. */
async function main(): Promise<number> {
  const { AGENT: agent = '', DATABASE, ACTION, POINT, PART } = process.env;
  const engines = isFull || DATABASE ? chosen('DATABASE', databaseNames) : (['sqlite'] as const);
  const stages = new Stages([isFull, ACTION, POINT, PART].join(), say);
  const isSetup = ['setup', 'setup-second', 'restore', 'tables'].includes(agent);
  for (const engine of engines) {
    // xcat-vip does not depend on the database.
    const isChosen = ({ agent: name }: Subject) =>
      agent === '' ? name !== 'xcat-vip' || engine === engines[0] : name === agent;
    await sweepAgents(isChosen, engine, stages);
    if (isSetup || agent === '') await sweepSetup(agent, engine, stages);
    for (const which of ['replace', 'new-disk'])
      if (agent === which || agent === '') await sweepReplacement(which, engine, stages);
  }
  const { results } = stages;
  for (const line of summary(results)) say(line);
  return results.some(({ reached }) => reached) && results.every(isClean) ? 0 : 1;
}

/** Sweeps the set-up of the first node, then that of the second node, then a restore of the tables, and a full one. */
async function sweepSetup(which: string, engine: DatabaseName, stages: Stages): Promise<void> {
  const choices = engine === 'sqlite' ? {} : ({ engine, movedBy: 'setup' } as const);
  const site = await Site.fresh(labOf(`sweep-${which.replace('setup-', '') || 'setup'}`), say, {
    ...choices,
    words: staysOnFirst,
  });
  const extent: Extent = { ...sampled(sampleSizes.setup), points: 'each' };
  const sweepOn = (name: string, target: SweepTarget, ways?: readonly Recovery[]) =>
    sweepStages(name, new SetupSweep(site, target), extent, engine, stages, ways);
  try {
    await site.setStandby(site.lab.node('mn1'), 'on');
    if (which === '' || which === 'setup') await sweepOn('setup', new FirstNode(site));
    if (which === 'setup') return;
    await site.setStandby(site.lab.node('mn1'), 'off');
    await site.setUp('mn1');
    if (which === '' || which === 'setup-second') await sweepOn('setup-second', new SecondNode(site));
    if (which === 'setup-second') return;
    await site.setUp('mn2');
    if (which !== 'restore') {
      const sweep = new TablesSweep(site, await site.waitActive('mn1'));
      for (const mode of chosen('MODE', modes))
        await stages.run(`tables, ${mode}`, engine, (report) => sweep.run(mode, extent, report));
    }
    if (which === 'tables') return;
    await sweepOn('restore', new RestoringNode(site), restoreRecoveries);
  } finally {
    await site.lab.down();
  }
}

/** Sweeps `restore --replace` or `restore --device`. The sample is taken from the steps that these options add. */
async function sweepReplacement(which: string, engine: DatabaseName, stages: Stages): Promise<void> {
  const hasDisks = which === 'new-disk';
  const site = await Site.fresh(labOf(`sweep-${which}`), say, {
    ...(engine !== 'sqlite' && { engine, movedBy: 'setup' }),
    ...(hasDisks && NewDiskNode.choices),
    words: [...staysOnFirst, ...(hasDisks ? NewDiskNode.choices.words : [])],
  });
  const disks: SanDisk[] = [];
  try {
    if (hasDisks) {
      for (const path of [SanDisk.path, NewDiskNode.path]) disks.push(await SanDisk.attach(site.lab, path));
      for (const node of site.lab.nodes) await node.run(['mkdir', '-p', site.directory]);
      await site.lab.node('mn1').run(['mount', SanDisk.path, site.directory]);
    }
    for (const { name } of site.lab.nodes) await site.setUp(name);
    const sweep = new SetupSweep(site, hasDisks ? new NewDiskNode(site) : new ReplacingNode(site));
    const extent: Extent = {
      ...sampled(sampleSizes.setup),
      points: 'each',
      ...(!isFull && { matching: replacingCalls }),
    };
    await sweepStages(which, sweep, extent, engine, stages);
  } finally {
    await site.lab.down();
    for (const disk of disks) await disk.detach();
  }
}

async function sweepStages(
  name: string,
  sweep: SetupSweep,
  extent: Extent,
  engine: DatabaseName,
  stages: Stages,
  ways: readonly Recovery[] = recoveries,
): Promise<void> {
  const asked = chosen('AFTER', restoreRecoveries).filter((one) => ways.includes(one));
  // In the sample, the recoveries alternate from point to point.
  for (const after of isFull || process.env.AFTER ? asked : [undefined]) {
    for (const mode of chosen('MODE', modes)) {
      const stage = [name, mode, after].filter(Boolean).join(', ');
      await stages.run(stage, engine, (report) => sweep.run([mode], extent, after, report));
    }
  }
}

async function sweepAgents(
  isChosen: (subject: Subject) => boolean,
  engine: DatabaseName,
  stages: Stages,
): Promise<void> {
  const [runtime = 'bun'] = chosen('RUNTIME', runtimes);
  const database = sweptDatabase(engine);
  let agents: AgentNode | undefined;
  try {
    for (const { name, agent } of subjectsOn(database).filter(isChosen)) {
      const extent = sampled(agent === 'xcat-services' ? sampleSizes.services : sampleSizes.agent);
      const extentOf = (subject: Subject) => (subject.name === name ? extent : undefined);
      for (const mode of chosen('MODE', modes)) {
        await stages.run(`${name}, ${mode}`, engine, async (report) => {
          agents ??= await agentNode(labOf('sweep'), { setUp: true, log: say, ...(engine !== 'sqlite' && { engine }) });
          await sweepAll(agents, { runtime, database, modes: [mode], extentOf, once: false }, report);
        });
      }
    }
  } finally {
    if (!process.env.CONFORMANCE_LAB) await agents?.lab.down();
  }
}

function sampled(size: number): Extent {
  return isFull ? extentAsked() : { ...extentAsked(), points: 'each', atMost: size };
}

/** The whole sweep, or only the requested part, action and points. */
function extentAsked(): Extent {
  const [only, other] = chosen('ACTION', ['start', 'stop'] as const);
  const { POINT: point = '' } = process.env;
  const all = {
    ...whole,
    ...(only && !other ? { only } : {}),
    ...(point === '' ? {} : { matching: new RegExp(point) }),
  };
  const text = process.env.PART ?? '';
  if (text === '') return all;
  const [number = 0, of = 0] = text.split('/').map(Number);
  if (number >= 1 && number <= of) return { ...all, part: { number, of } };
  throw new Error(`PART=${text}: it is written 2/4`);
}

/** A short lab name that abbreviates the selection, so that different sweeps can run in parallel. */
function labOf(name: string): string {
  const { part, only } = extentAsked();
  const { DATABASE, MODE, AFTER } = process.env;
  const choices = [DATABASE, MODE, AFTER, only].map((choice) => choice?.slice(0, 3));
  return [name, ...choices, part?.number].filter(Boolean).join('-');
}

/** The value that an environment variable selects, or all values if it is unset. */
function chosen<Value extends string>(variable: string, values: readonly Value[]): readonly Value[] {
  const text = process.env[variable] ?? '';
  const found = values.filter((value) => text === '' || value === text);
  if (found.length === 0) throw new Error(`${variable}=${text}: there are ${values.join(', ')}`);
  return found;
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

setFileTimeout(0);
main().then(
  (code) => process.exit(code),
  (error: unknown) => {
    process.stderr.write(`sweep: ${error instanceof Error ? error.message : String(error)}\n`);
    process.exit(1);
  },
);
