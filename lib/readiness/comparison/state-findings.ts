import {
  countedList,
  distinct,
  type Finding,
  maxShownItems,
  mergeFindings,
  ok,
  problem,
  shortListText,
  unknown,
  warning,
} from '../../findings/finding';
import { type Remedy, type RemedyStep, remedy } from '../../findings/remedy';
import { type Route, routeFinder } from '../../host/network/routes';
import { NotApplicable } from '../../inspection/fact';
import { timeConfigFiles } from '../../resources/services/ntp/time-config';
import { groupBy } from '../../xcat/references/change';
import { ignoreFile } from './compared-paths';
import type { Job } from './jobs';
import type { HostListing } from './listing';
import { ignoreAdvice, type Pair } from './pair';
import { routeLimit } from './scan';
import type { ScheduleEdit } from './schedules';

// What the hosts report that is no file to compare: kernel settings, routes, the time service's answer, and jobs.

export function forwardingFinding({ own, other, activeNode, isForTakeover, isExempt }: Pair): Finding {
  const isCured = (name: string) => isForTakeover && activeNode === other.node && other.forwarding[name] === '0';
  const texts = Object.keys(own.forwarding)
    .filter((name) => own.forwarding[name] !== other.forwarding[name] && !isCured(name) && !isExempt(name))
    .map((name) => `${name} is ${own.forwarding[name]} on ${own.node} and ${other.forwarding[name]} on ${other.node}`);
  if (texts.length === 0) return ok(`the same on ${other.node}`);
  const advice = 'compute nodes that route through the management node need it on every node';
  return warning(
    texts.join(', '),
    remedy`${advice}: give it the same value in /etc/sysctl.d, then run ${{ command: 'sysctl --system' }}`,
  );
}

function networksOf({ scope: { tables }, isExempt }: Pair): string[] {
  if (!tables) throw new NotApplicable("no active node has read xCAT's tables yet");
  return tables.networks.filter((network) => !isExempt(network));
}

/** The hosts may have different default routes. */
function wayText(route: Route | undefined): string {
  if (!route) return 'has no route';
  if (route.to.endsWith('/0')) return 'has only the default route';
  return route.via === '' ? 'is connected' : `is routed via ${route.via}`;
}

/** A specific route is better than the default one, and that is better than none. */
function rankOf(route: Route | undefined): number {
  if (!route) return 0;
  return route.to.endsWith('/0') ? 1 : 2;
}

/** A network that the hosts reach in different ways. */
interface RouteDifference {
  readonly to: string;
  readonly text: string;
  /** What gives the other host the better route. */
  readonly step: RemedyStep;
}

/** A destination, with the route that each host has to it. */
interface Destination {
  /** A network of the tables, or an address in `column`. */
  readonly to: string;
  readonly column: string | undefined;
  readonly here: Route | undefined;
  readonly there: Route | undefined;
}

function routeDifference(pair: Pair, { to, column, here, there }: Destination): RouteDifference | undefined {
  const { own, other, activeNode, isForTakeover } = pair;
  const haveSameRank = rankOf(here) === rankOf(there);
  // Of an address it only matters whether both hosts have a route to it.
  const areEquivalent = column ? haveSameRank : wayText(here) === wayText(there);
  const isOwnBetter = haveSameRank ? activeNode !== other.node : rankOf(here) > rankOf(there);
  if (areEquivalent || (isForTakeover && isOwnBetter)) return undefined;
  const [better, worseHost] = isOwnBetter ? [here, other.node] : [there, own.node];
  const specific = rankOf(better) === 2 ? better : undefined;
  const network = column && specific ? specific.to : to;
  const subject = column ? `${network} (${to} in ${column})` : network;
  return {
    to: network,
    text: `${subject} ${wayText(here)} on ${own.node} and ${wayText(there)} on ${other.node}`,
    step: routeStep(worseHost, network, specific),
  };
}

/** Only a route with a single gateway can be given as a command. */
function routeStep(host: string, network: string, route: Route | undefined): RemedyStep {
  if (!route || !/^\S+$/.test(route.via)) return `connect ${host} to ${network}`;
  return { host, command: `ip route replace ${route.to} via ${route.via}` };
}

export function routeFinding(pair: Pair): Finding {
  const { own, other, scope, isExempt } = pair;
  const networks = networksOf(pair).filter((network) => !scope.tables?.connected.includes(network));
  const areListed = own.routes && other.routes;
  if (networks.length > 0 && !areListed) {
    const evidence = `${own.routes ? other.node : own.node} has more than the limit of ${routeLimit} routes`;
    return unknown(evidence, `compare them yourself, and list the networks in ${ignoreFile}`);
  }
  const [mine, theirs] = [routeFinder(own.routes ?? []), routeFinder(other.routes ?? [])];
  const difference = (to: string, column?: string) =>
    routeDifference(pair, { to, column, here: mine(to), there: theirs(to) }) ?? [];
  const ofNetworks = networks.flatMap((network) => difference(network));
  const exempt = (scope.tables?.networks ?? []).filter(isExempt).map((to) => ({ to }));
  const settled = routeFinder([...ofNetworks, ...exempt]);
  const ofAddresses = Object.entries((areListed && scope.tables?.managed) ?? {})
    .flatMap(([column, addresses]) => addresses.flatMap((ip) => (settled(ip) ? [] : difference(ip, column))))
    .filter(({ to }) => !isExempt(to));
  const found = [...groupBy([...ofNetworks, ...ofAddresses], ({ to }) => to).values()].flatMap((all) => all[0] ?? []);
  const gap = areListed && scope.tables?.managed ? '' : "; the addresses in xCAT's other tables were not compared";
  if (found.length === 0) return ok(`${networks.length} networks beside those of the virtual addresses${gap}`);
  const steps = distinct(found.map(({ step }) => step)).slice(0, maxShownItems);
  const texts = found.map(({ text }) => text);
  const seen = { ...countedList('routes differ', texts), effect: 'a failover changes how the nodes there are reached' };
  // A sentence before a command would be taken to introduce it, and get its host.
  const commands = steps.filter((step) => typeof step !== 'string');
  const sentences = steps.filter((step) => typeof step === 'string');
  return warning(seen, [commands, sentences, "add it to that host's network configuration too", ignoreAdvice]);
}

export function timeFinding(pair: Pair): Finding {
  const { own, other, scope, isForTakeover } = pair;
  if (Object.values(timeConfigFiles).some((path) => scope.following.includes(path)))
    return ok('the configuration of makentp follows the management node');
  const [mine, theirs] = [own.servesTime, other.servesTime];
  if (!mine || !theirs) throw new NotApplicable(`chronyd does not run on ${mine ? other.node : own.node}`);
  const networks = networksOf(pair).filter((network) => network in mine && network in theirs);
  const onlyOn = (serving: HostListing, silent: HostListing): Finding | undefined => {
    const lost = networks.filter((network) => serving.servesTime?.[network] && !silent.servesTime?.[network]);
    if (lost.length === 0) return undefined;
    return warning(
      `${serving.node} serves NTP to ${shortListText(lost)}, and ${silent.node} does not`,
      remedy`on ${silent.node}, give chronyd the same allow and local lines, restart it, and see ${{ command: 'chronyc tracking' }}`,
    );
  };
  if (networks.length === 0) throw new NotApplicable("the nodes have not yet asked chronyd about xCAT's networks");
  return mergeFindings(
    ok(`the same answers on ${other.node}`),
    onlyOn(other, own),
    isForTakeover ? undefined : onlyOn(own, other),
  );
}

/** The jobs that would run on a passive node. `where` precedes each place, such as `on mn1, `. */
export function passiveJobFindings(jobs: readonly Job[], where = ''): Finding[] {
  return jobs.flatMap(({ place, does, copies, pullsFrom, guarding }) => {
    if (pullsFrom) {
      return problem(
        `${where}${place} ${does} from ${pullsFrom}, whose files are outdated while it is passive`,
        'delete that copy from the job: the two hosts share these files',
      );
    }
    if (!does || !guarding) return [];
    const evidence = `${where}${place} ${does}, also on a passive node`;
    if (!copies) return warning(evidence, editRemedy(guarding));
    const advice = 'if it copies between the two hosts, delete it, because they share these files; otherwise';
    return problem(
      `${evidence}, whose outdated files could replace current ones`,
      remedy`${advice} ${editRemedy(guarding)}`,
    );
  });
}

function editRemedy({ where, line }: ScheduleEdit): Remedy {
  return remedy`${where}: ${{ command: line, isFileLine: true }}`;
}

/** A job that the other host lacks, or has in another form. */
interface JobDifference {
  readonly isForXcat: boolean;
  readonly text: string;
  readonly steps: readonly Remedy[];
}

function jobDifference(job: Job, host: HostListing, second: HostListing): JobDifference | undefined {
  const { file, place, line, guarding, isForXcat, pullsFrom } = job;
  // It must be deleted, as passiveJobFindings says.
  if (pullsFrom) return undefined;
  const same = second.jobs.filter(({ id }) => id === job.id);
  if (same.length > 0) {
    if (!isForXcat || same.some(({ digest }) => digest === job.digest)) return undefined;
    return { isForXcat, text: `${place}, or a script that it calls, differs between the hosts`, steps: [] };
  }
  // passiveJobFindings has the line for a job of xCAT's without the test.
  const copy = line === undefined || guarding ? undefined : { where: `on ${second.node}, add to ${file}`, line };
  const edit = isForXcat ? copy : (guarding ?? copy);
  return { isForXcat, text: `only ${host.node} has ${place}`, steps: edit ? [editRemedy(edit)] : [] };
}

export function jobFinding({ own, other, isExempt }: Pair): Finding {
  const jobsOf = (host: HostListing) => host.jobs.filter(({ file }) => !isExempt(file));
  const onlyOn = (host: HostListing, second: HostListing) =>
    jobsOf(host).flatMap((job) => jobDifference(job, host, second) ?? []);
  const lone = [...onlyOn(own, other), ...onlyOn(other, own)];
  const found = (some: readonly JobDifference[], first: string) => {
    const steps = some.slice(0, maxShownItems).flatMap((one) => one.steps);
    return warning(countedList('jobs differ', distinct(some.map(({ text }) => text))), [first, ...steps, ignoreAdvice]);
  };
  const [ofXcat, rest] = [lone.filter(({ isForXcat }) => isForXcat), lone.filter(({ isForXcat }) => !isForXcat)];
  const warnings = [
    ...[own, other].flatMap((host) => passiveJobFindings(jobsOf(host), `on ${host.node}, `)),
    ...(ofXcat.length > 0 ? [found(ofXcat, 'install the same jobs and scripts on all nodes')] : []),
  ];
  if (rest.length === 0) return mergeFindings(ok(`${own.jobs.length} compared with ${other.node}`), ...warnings);
  return mergeFindings(...warnings, {
    ...found(rest, 'if a job belongs to the management node, install it on all nodes'),
    severity: warnings.length > 0 ? 'warning' : 'ok',
  });
}
