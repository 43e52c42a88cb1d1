import { hostNodes, isActiveHere } from '../../../changes/runner/membership';
import { type SetupContext, type Step, StepPlan } from '../../../changes/runner/step';
import { withoutDomain } from '../../../host/names/hosts-file';
import { staticHostname } from '../../../host/names/static-hostname';
import { Deadline } from '../../../ocf/deadline';
import { savedStateIn } from '../../../resources/saved-state/saved-state';
import { savedFiles } from '../../../resources/services/data/saved-files';
import { readSite, readTable } from '../../../xcat/client';
import { addTrustRule, missingTrustRules, untrustedNames } from '../../../xcat/tables';

const policyAccessMs = 120_000;

/**
 * Makes xCAT trust both nodes and the management node's name. While xcatd is running, it also saves what other nodes need besides the data.
 */
export const policyStep: Step<{ readonly directory: string }> = {
  id: 'policy',
  name: 'the policy rules',
  title: (context) => `xCAT trusts ${namesOf(context).join(', ')}`,

  async check(context) {
    if (context.mode === 'join')
      return isActiveHere(context) ? trustHere(context) : StepPlan.unneeded('it is in the shared data');
    if (context.journal.isDone('policy')) return StepPlan.done('trusted by an earlier run');
    const names = namesOf(context);
    return StepPlan.todo(
      ...names.map((name) => `chdef -t policy -o 1.x name=${name} rule=trusted, if missing`),
      "save /etc/hosts entries and root's ssh key for the other nodes",
    );
  },

  async run({ context, note }) {
    // On the active node no memo is needed: nothing is started, and a rule for a cluster node need not be rolled back.
    if (isActiveHere(context)) return addMissingTrustRules(namesOf(context));
    const { directory } = context;
    await note({ directory });
    await addMissingTrustRules(namesOf(context));
    const deadline = Deadline.in(policyAccessMs);
    // Save the saved state for the first start of the management node, which may be on another node.
    const savedState = savedStateIn(directory, deadline);
    const site = await readSite(deadline);
    const further = context.extraVips.map(({ ip }) => ip);
    for (const { saveInitial } of savedFiles)
      await saveInitial?.(site, savedState, context.options.restore === undefined, further);
  },

  /** The rules exist only in the copy and need no undo. The saved state, with root's key, is outside it. */
  async undo({ memo: { directory } }) {
    const savedState = savedStateIn(directory, Deadline.in(policyAccessMs));
    for (const name of savedFiles.flatMap(({ records = [] }) => records)) await savedState.remove(name);
  },
};

/** On the running management node: whether nodes that were added later are trusted too. */
async function trustHere(context: SetupContext): Promise<StepPlan> {
  const names = namesOf(context);
  const deadline = Deadline.in(policyAccessMs);
  // Where xcatd does not answer, check and status report it.
  const missing = await readTable('policy', deadline).then(
    (rows) => missingTrustRules(rows, names),
    () => [],
  );
  const plan = missing.map(({ priority, name }) => `chdef -t policy -o ${priority} name=${name} rule=trusted`);
  return StepPlan.todoOr(plan, StepPlan.unneeded('it is in the shared data'));
}

/** Adds the missing rules to the policy table. @throws Failure `xcat-table`; Error. */
export async function addMissingTrustRules(names: readonly string[]): Promise<void> {
  const deadline = Deadline.in(policyAccessMs);
  for (const rule of missingTrustRules(await readTable('policy', deadline), names)) await addTrustRule(rule, deadline);
  const left = untrustedNames(await readTable('policy', deadline), names);
  if (left.length > 0) throw new Error(`xCAT has no policy rule for ${left.join(', ')} although chdef succeeded`);
}

/** Returns the names to trust: the management hosts, this node's static host name, and the management node's. */
function namesOf(context: SetupContext): string[] {
  const { hostname } = context;
  const own = withoutDomain(staticHostname() ?? '');
  return [...new Set([...hostNodes(context), ...(own ? [own] : []), withoutDomain(hostname)])];
}
