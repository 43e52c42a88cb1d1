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
  check('nodes-reporting', 'this node reports its local files to the other nodes', (look) => {
    requireFinished(look);
    const { timerRuns, own } = valueOrSkip(look.comparison);
    if (!timerRuns) return warning(`${compareTimer} does not run`, 'run xcatha-setup again on this node');
    const { sources, omitted } = own.scope;
    if (!omitted) return ok(`${compareTimer} runs`);
    return warning(
      `${omitted} sources of the synclists, those after ${sources.at(-1)}, are not compared: Pacemaker limits the size of a report`,
      'name them with wildcards in the synclists, or keep them in /install',
    );
  }),
  check('nodes-synclists', 'the sources of the synclists are the same on all nodes', (look) =>
    compareFiles(
      look,
      'synclists',
      (source) => source,
      "after a failover, updatenode -F and packimage would distribute the other node's files: make them equal, or keep the sources in /install",
    ),
  ),
  check('nodes-plugins', "xCAT's plugins are the same on all nodes", (look) =>
    compareFiles(
      look,
      'plugins',
      (file) => file,
      'after a failover, commands would be missing or behave differently: install the same files on all nodes',
    ),
  ),
  check('nodes-credentials', "xCAT's other users have the same credentials on all nodes", (look) =>
    compareFiles(
      look,
      'credentials',
      (user) => `~${user}/.xcat`,
      'after a failover, xcatd may refuse that user: give the user an account and the same ~/.xcat on all nodes',
    ),
  ),
  check('nodes-forwarding', 'IP forwarding is set alike on all nodes', (look) =>
    compareWithEach(look, (own, other) => {
      const texts = differing(own.forwarding, other.forwarding).map(
        (name) =>
          `${name} is ${own.forwarding[name]} on ${clusterOrSkip(look).node} and ${other.forwarding[name]} on ${other.node}`,
      );
      if (texts.length === 0) return ok(`the same on ${other.node}`);
      const advice = 'compute nodes that route through the management node need it on every node';
      return warning(texts.join(', '), `${advice}: set it alike in /etc/sysctl.d, then run sysctl --system`);
    }),
  ),
];

function compareFiles(
  look: ComparisonFacts,
  kind: keyof Digests,
  label: (name: string) => string,
  advice: string,
): Finding {
  return compareWithEach(look, (own, other) => {
    if (own.version === 0 && kind !== 'plugins')
      throw new NotApplicable("the active node has not read xCAT's tables yet");
    if (!areComparable(own, other)) return { severity: 'skipped', evidence: `${other.node} has not compared them yet` };
    const here = own.digests[other.key]?.[kind] ?? {};
    const there = other.digests[own.key]?.[kind] ?? {};
    const texts = differing(here, there).map((name) => {
      if (!(name in here)) return `${label(name)} is missing on ${clusterOrSkip(look).node}`;
      return `${label(name)} ${name in there ? 'differs' : 'is missing'} on ${other.node}`;
    });
    if (texts.length === 0) return ok(`${Object.keys(here).length} compared with ${other.node}`);
    const more = texts.length > namedLimit ? [`and ${texts.length - namedLimit} more`] : [];
    return warning([...texts.slice(0, namedLimit), ...more].join(', '), advice);
  });
}

/** Adds the age of the other node's report to each finding. A stale report is no proof that the nodes agree. */
function compareWithEach(look: ComparisonFacts, compare: (own: Report, other: NodeReport) => Finding): Finding {
  const { own, others } = valueOrSkip(look.comparison);
  if (others.length === 0)
    throw new NotApplicable('no other node has reported: it is offline, or not set up by this release');
  const findings = others.map((other): Finding => {
    const finding = compare(own, other);
    const age = Math.max(0, look.now.getTime() / 1000 - other.at);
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
