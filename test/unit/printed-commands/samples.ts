import { commandLines, remedySteps } from '../../../lib/findings/remedy';
import { defects } from '../commands/check/defects';
import { checked, goodFacts, passiveFacts } from '../commands/check/samples';

/** Every command that a check prints for its sample faults, for both cluster shells, each as one line. */
export async function sampleCommands(): Promise<string[]> {
  const steps = [];
  for (const { look, edits, on } of defects) {
    const good = await (on === 'passive' ? passiveFacts : goodFacts)({}, edits);
    steps.push(...checked({ ...good, ...look?.(good) }).flatMap(({ remedy = '' }) => remedySteps(remedy)));
  }
  const commands = steps.filter((step) => typeof step !== 'string' && !step.isFileLine);
  return [...new Set(commands.flatMap((step) => [...commandLines(step, 'crm'), ...commandLines(step, 'pcs')]))];
}
