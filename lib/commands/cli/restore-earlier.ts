import { checkPlan, performPlan } from '../../changes/runner/runner';
import { type Remedy, remedy } from '../../findings/remedy';
import { remedyLines } from '../../findings/render';
import type { RestoreRequest, SetupOptions } from '../../options';
import { returnPlan } from '../backup/restore/plan';
import { groupContext } from '../backup/restore/replacement';
import { replaceCommand } from '../backup/restore/rules';
import { dirsAffectedByStop } from './caller-directories';
import type { ChangeRunner } from './change-runner';
import { confirmationPrompt, describePlan, planLines } from './plan';
import { removalJson } from './remove';

/** The command that undoes a restore. Empty if that has set nothing aside. */
export function returnAdvice({ aside }: Pick<RestoreRequest, 'aside'> = {}): Remedy {
  if (!aside?.paths.length) return [];
  return remedy`only to return to the data that was set aside, run on the active node: ${replaceCommand(aside.place)}`;
}

/** Runs `xcatha-setup restore before-restore.TIME --replace`. That data is complete, so it needs none of the set-up's steps. */
export async function returnToEarlierData(driver: ChangeRunner, options: SetupOptions): Promise<void> {
  const context = await groupContext(options, driver.session.log);
  const checked = await checkPlan(returnPlan, context);
  const lines = planLines(checked, context);
  await driver.carryOut({
    name: 'the restore',
    plan: describePlan(lines),
    switches: dirsAffectedByStop('pacemaker'),
    awaitsRequests: true,
    question: confirmationPrompt,
    run: (reporter, stop) => performPlan(checked, context, reporter, stop),
    closing: 'the cluster starts the management node',
    ...removalJson(context.node, lines),
  });
  driver.conclude(`${remedyLines(returnAdvice(options.restore), {}).join('\n')}\n`);
}
