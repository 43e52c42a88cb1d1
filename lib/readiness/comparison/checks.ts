import { NotApplicable, valueOrSkip } from '../../site/fact';
import { ageText, type Finding, mergeFindings, ok, warning } from '../../site/finding';
import { type Check, check, clusterOrSkip, requireFinished } from '../../site/site';
import { type ComparisonFacts, staleSeconds } from './facts';
import type { Digests, Values } from './measure';
import { compareTimer } from './refresh';
import { areComparable, type NodeReport, type Report } from './report';

/** How many differences a finding names. */
const namedLimit = 8;

/** Compares what the management node depends on and what does not move with it. */
export const localStateChecks: readonly Check<ComparisonFacts>[] = [
  check('nodes-reporting', 'this node reports its local files to the other nodes', (facts) => {
    requireFinished(facts);
    const { timerRuns, own } = valueOrSkip(facts.comparison);
    if (!timerRuns) return warning(`${compareTimer} does not run`, 'run xcatha-setup again on this node');
    const { sources, omitted } = own.scope;
    if (!omitted) return ok(`${compareTimer} runs`);
    return warning(
      `${omitted} sources of the synclists, those after ${sources.at(-1)}, are not compared: Pacemaker limits the size of a report`,
      'name them with wildcards in the synclists, or keep them in /install',
    );
  }),
  ...differenceChecks('all'),
];

/** The comparisons for the readiness test of a passive node. */
export const takeoverChecks = differenceChecks('takeover');

/** Which differences count. `takeover` leaves out what only the active node lacks, because a takeover cures that. */
type Counted = 'all' | 'takeover';

interface FileKind {
  readonly kind: keyof Digests;
  readonly label?: (name: string) => string;
  readonly afterFailover: string;
  /** The effect of a file that the active node lacks. */
  readonly now: string;
  readonly advice: string;
}

function differenceChecks(counted: Counted): Check<ComparisonFacts>[] {
  return [
    check('nodes-synclists', 'the sources of the synclists are the same on all nodes', (facts) =>
      compareFiles(facts, counted, {
        kind: 'synclists',
        afterFailover: "updatenode -F and packimage would distribute the other node's files",
        now: 'updatenode -F and packimage cannot distribute the files that it lacks',
        advice: 'make them equal, or keep the sources in /install',
      }),
    ),
    check('nodes-plugins', "xCAT's plugins are the same on all nodes", (facts) =>
      compareFiles(facts, counted, {
        kind: 'plugins',
        afterFailover: 'commands would be missing or behave differently',
        now: 'the commands of the plugins that it lacks are missing',
        advice: 'install the same files on all nodes',
      }),
    ),
    check('nodes-credentials', "xCAT's other users have the same credentials on all nodes", (facts) =>
      compareFiles(facts, counted, {
        kind: 'credentials',
        label: (user) => `~${user}/.xcat`,
        afterFailover: 'xcatd may refuse that user',
        now: "a user without credentials there cannot run xCAT's commands",
        advice: 'give the user an account and the same ~/.xcat on all nodes',
      }),
    ),
    check('nodes-forwarding', 'IP forwarding is set alike on all nodes', (facts) => compareForwarding(facts, counted)),
  ];
}

function compareFiles(
  facts: ComparisonFacts,
  counted: Counted,
  { kind, label = (name) => name, afterFailover, now, advice }: FileKind,
): Finding {
  return compareWithEach(facts, (own, other) => {
    if (own.version === 0 && kind !== 'plugins')
      throw new NotApplicable("the active node has not read xCAT's tables yet");
    if (!areComparable(own, other)) return { severity: 'skipped', evidence: `${other.node} has not compared them yet` };
    const here = own.digests[other.key]?.[kind] ?? {};
    const there = other.digests[own.key]?.[kind] ?? {};
    const { node, situation } = clusterOrSkip(facts);
    const activeLacks = (name: string) =>
      (situation.activeNode === node && !(name in here)) || (situation.activeNode === other.node && !(name in there));
    const names = differing(here, there).filter((name) => counted === 'all' || !activeLacks(name));
    const texts = names.map((name) => {
      if (!(name in here)) return `${label(name)} is missing on ${node}`;
      return `${label(name)} ${name in there ? 'differs' : 'is missing'} on ${other.node}`;
    });
    if (texts.length === 0) return ok(`${Object.keys(here).length} compared with ${other.node}`);
    const more = texts.length > namedLimit ? [`and ${texts.length - namedLimit} more`] : [];
    const effects = [
      ...(names.some(activeLacks) ? [`while ${situation.activeNode} is active, ${now}`] : []),
      ...(names.every(activeLacks) ? [] : [`after a failover, ${afterFailover}`]),
    ];
    return warning([...texts.slice(0, namedLimit), ...more].join(', '), `${effects.join('; ')}: ${advice}`);
  });
}

function compareForwarding(facts: ComparisonFacts, counted: Counted): Finding {
  return compareWithEach(facts, (own, other) => {
    const { node, situation } = clusterOrSkip(facts);
    const activeLacks = (name: string) => situation.activeNode === other.node && other.forwarding[name] === '0';
    const texts = differing(own.forwarding, other.forwarding)
      .filter((name) => counted === 'all' || !activeLacks(name))
      .map((name) => `${name} is ${own.forwarding[name]} on ${node} and ${other.forwarding[name]} on ${other.node}`);
    if (texts.length === 0) return ok(`the same on ${other.node}`);
    const advice = 'compute nodes that route through the management node need it on every node';
    return warning(texts.join(', '), `${advice}: set it alike in /etc/sysctl.d, then run sysctl --system`);
  });
}

/** Adds the age of the other node's report to each finding. A stale report is no proof that the nodes agree. */
function compareWithEach(facts: ComparisonFacts, compare: (own: Report, other: NodeReport) => Finding): Finding {
  const { own, others } = valueOrSkip(facts.comparison);
  if (others.length === 0)
    throw new NotApplicable('no other node has reported: it is offline, or not set up by this release');
  const findings = others.map((other): Finding => {
    const finding = compare(own, other);
    const age = Math.max(0, facts.now.getTime() / 1000 - other.at);
    const evidence = `${finding.evidence} (its report is ${ageText(age)} old)`;
    if (age < staleSeconds || finding.severity === 'warning') return { ...finding, evidence };
    return { severity: 'unknown', evidence, remedy: `run xcatha-setup check on ${other.node}` };
  });
  return mergeFindings(...findings);
}

function differing(here: Values, there: Values): string[] {
  return Object.keys({ ...here, ...there })
    .filter((name) => here[name] !== there[name])
    .sort();
}
