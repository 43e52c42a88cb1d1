import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { failureText, run } from '../host/programs/run';
import { runWithTempDirectory } from '../host/run-state';
import type { Deadline } from '../ocf/deadline';
import { xmlAttributes } from '../ocf/xml';
import { type Cib, descendants, parseCib, parseXml, type XmlElement } from './cib';
import { type ResourceStatus, resourceStatus } from './crm-mon';

// Asks Pacemaker's scheduler what it would do, with crm_simulate on a copy of the CIB. The cluster is not touched.

/** A location constraint for a single node. */
export type LocationConstraint = Readonly<Record<'rsc' | 'node' | 'score', string>>;

/** How the simulated cluster differs from the real one. */
export interface Scenario {
  readonly failedNode?: string | undefined;
  readonly added?: readonly LocationConstraint[];
  readonly removed?: readonly XmlElement[];
}

/** The cluster after a simulation. */
export interface SimulatedCluster {
  /** Without the scenario's added constraints. */
  readonly cib: Cib;
  readonly resources: readonly ResourceStatus[];
}

const addedPrefix = 'xcatha-simulated-';
const mostTransitions = 10;
const transitionMs = 20_000;
/** Some actions could not run: they are in a loop or, in Pacemaker 3.0, wait for a resource that cannot start. The cluster would run the others too. */
const stalled = /An invalid transition was produced/;

/**
 * Runs transitions, in which every action succeeds, until one leaves all resources where they were.
 * @throws Error if crm_simulate fails or the cluster does not settle; Failure `unreadable-xml`; system errors.
 */
export function simulate(cib: Cib, scenario: Scenario, deadline: Deadline): Promise<SimulatedCluster> {
  // crm_simulate writes the CIB, which may hold passwords, to a shadow file.
  return runWithTempDirectory(async (directory) => {
    const saved = join(directory, 'result.xml');
    const transition = async (input: string, ...event: string[]): Promise<string> => {
      const args = ['--simulate', '--xml-pipe', '--output-as=xml', `--save-output=${saved}`, ...event];
      const env = { CIB_shadow_dir: directory };
      const result = await run('crm_simulate', args, { input, env, deadline, timeoutMs: transitionMs });
      if (result.code === 0 || stalled.test(result.stdout + result.stderr)) return result.stdout;
      const errors = [...result.stdout.matchAll(/<error>([^<]*)/g)].map(([, text]) => text).join('\n');
      throw new Error(failureText({ ...result, command: 'crm_simulate', stdout: errors }));
    };
    // Only the CIB of the first transition is used: the report of Pacemaker 3.0 ends after the event.
    const { failedNode } = scenario;
    await transition(scenarioText(cib, scenario), ...(failedNode === undefined ? [] : [`--node-fail=${failedNode}`]));
    for (let count = 1; count < mostTransitions; count++) {
      const report = await parseXml(await transition(readFileSync(saved, 'utf8')), 'crm_simulate');
      const resources = reported(report, 'revised_cluster_status');
      if (placement(resources) !== placement(reported(report, 'cluster_status'))) continue;
      const addedConstraints = new RegExp(`<rsc_location id="${addedPrefix}[^>]*/>`, 'g');
      return { cib: await parseCib(readFileSync(saved, 'utf8').replace(addedConstraints, '')), resources };
    }
    throw new Error(`resources still move after ${mostTransitions} simulated transitions`);
  });
}

function reported(report: XmlElement, section: string): ResourceStatus[] {
  const [status] = descendants(report, section);
  if (!status) throw new Error(`the report of crm_simulate has no ${section}`);
  return descendants(status, 'resource').map(resourceStatus);
}

function placement(resources: readonly ResourceStatus[]): string {
  return resources
    .map(({ id, role, nodes }) => `${id} ${role} ${nodes}`)
    .sort()
    .join();
}

function scenarioText({ configuration }: Cib, { added = [], removed = [] }: Scenario): string {
  const locations = added.map((one, at) => `<rsc_location${xmlAttributes({ id: `${addedPrefix}${at}`, ...one })}/>`);
  const write = ({ name, attributes, children }: XmlElement): string => {
    const kept = children.filter((child) => !removed.includes(child)).map(write);
    const more = name === 'constraints' ? locations : [];
    return `<${name}${xmlAttributes(attributes)}>${[...kept, ...more].join('')}</${name}>`;
  };
  return write(configuration.parent ?? configuration);
}
