import { anyText } from '../../../host/files/json';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { PerResourceState, runRecords } from '../../../host/run-state';
import type { ActionContext } from '../../../ocf/agent';
import type { Deadline } from '../../../ocf/deadline';
import { errorText, succeeds } from '../../../ocf/failure';
import { wordsOf } from '../../../ocf/parameters';
import { pacemakerRuns } from '../../../pacemaker/installation';
import { type Attribute, attributeOf, nodeAttributes, noValue, setAttribute } from '../../../pacemaker/node-attributes';
import { openSavedState } from '../../saved-state/saved-state';
import { catalogue, needsOwnPackage, serviceNames } from '../catalogue';
import { unitProgram } from '../packages';
import type { RequestedServices, RequiredService } from '../selection';
import type { StartedState } from '../started-services';
import { writeServiceRecord } from './required-services';

// Nodes report their services to each other in private node attributes, because the other node may not have the shared directory mounted.

const attributeLimitMs = 3000;

export const lastServiceReport = new PerResourceState<{ text: string }>(runRecords.reportedServices, 'xcat-services', {
  text: anyText,
});

/** Records the services of a resource for the next node, and reports those that run. Never throws: the next monitor tries again. */
export async function saveAndReportServices(
  state: StartedState,
  asked: RequestedServices,
  context: ActionContext,
): Promise<void> {
  const { instance, node, deadline, log } = context;
  const { expected, running } = servicesOf(state, asked);
  const text = JSON.stringify([asked, expected, running]);
  if (lastServiceReport.recall(instance)?.text === text) return;
  try {
    const isReported = publish(nodeAttributes.runningServices(instance), running, deadline);
    const savedState = await openSavedState(node, deadline);
    if (savedState) await writeServiceRecord(instance, { asked, expected }, savedState);
    if (await isReported) lastServiceReport.remember(instance, { text });
  } catch (error) {
    log.warning(`the list of services was not saved for the next node: ${errorText(error)}`);
  }
}

/** For a probe: reports the services that the resource runs here. Never throws. */
export async function reportServices(
  known: StartedState,
  asked: RequestedServices,
  { instance, deadline }: ActionContext,
): Promise<void> {
  await publish(nodeAttributes.runningServices(instance), servicesOf(known, asked).running, deadline);
}

/** The services that a resource runs on `node`; undefined where it has not reported them. */
export async function servicesOn(
  node: string,
  resource: string,
  deadline: Deadline,
): Promise<RequiredService[] | undefined> {
  const value = await attributeOf(node, nodeAttributes.runningServices(resource), deadline.within(attributeLimitMs));
  if (value === undefined) return undefined;
  return wordsOf(value).flatMap((word) => {
    const [service, unit = ''] = word.split(':');
    const name = serviceNames.find((one) => one === service);
    return name === undefined ? [] : [{ name, unit }];
  });
}

function servicesOf(known: StartedState, asked: RequestedServices): Record<'expected' | 'running', RequiredService[]> {
  const { services, pendingConfig = [], missing = [] } = known;
  const hasProcess = (unit: string) => unitProcesses(unit).length > 0;
  const started = services.map(({ name, units: [unit = ''] }) => ({ name, unit }));
  const isAsked = ({ name }: RequiredService) => asked.names.includes(name) && needsOwnPackage(name);
  const runs = ({ name, unit }: RequiredService) =>
    pendingConfig.includes(name) || catalogue[name].inKernel || hasProcess(unit);
  const own = started.filter(isAsked);
  // Kea's DDNS server is a package of its own, which the next node needs too.
  const beside = services
    .filter(({ name }) => name === 'dhcpd')
    .flatMap(({ name, units }) => units.slice(1).map((unit) => ({ name, unit })))
    .filter(({ unit }) => unitProgram(unit));
  return { expected: [...own, ...missing.filter(isAsked)], running: [...own, ...beside.filter(isAsked)].filter(runs) };
}

/** Returns whether the attribute was set. Without Pacemaker there is nothing to set, which counts as success. */
async function publish(
  attribute: Attribute,
  services: readonly RequiredService[],
  deadline: Deadline,
): Promise<boolean> {
  if (!pacemakerRuns()) return true;
  const words = services.map(({ name, unit }) => `${name}:${unit}`);
  return succeeds(setAttribute(attribute, words.join(',') || noValue, { deadline: deadline.within(attributeLimitMs) }));
}
