import { findingText, type Message, toObservation } from '../../findings/finding';
import { remedyLines } from '../../findings/render';
import type { Options } from '../../options';
import { Drill, type DrillReport, stepTitles } from '../failover/drill/drill';
import type { DrillPlan } from '../failover/drill/plan';
import { dirsAffectedByMove } from './caller-directories';
import type { ChangeRunner } from './change-runner';
import { ExitCode } from './command';
import { jsonText } from './json';

/** Runs the planned `xcatha-failover --drill`, and sets the exit code. @throws Failure as Drill.run. */
export async function performDrill(
  driver: ChangeRunner,
  plan: DrillPlan & { readonly warnings: readonly Message[] },
  options: Options,
): Promise<void> {
  return driver.carryOut({
    name: 'the drill',
    plan: describeDrillPlan(plan),
    warnings: plan.warnings,
    switches: await dirsAffectedByMove(),
    opening: plan.readiness,
    async run(show, stop) {
      const report = await new Drill(plan, { show, stop }, options).run();
      driver.conclude(`\n${describeDrill(report)}`);
      const steps = report.steps.map((step) => ({ ...step, detail: findingText(step.detail) }));
      if (options.json) driver.printLast(jsonText({ ...report, steps }));
      if (report.result !== 'passed') process.exitCode = ExitCode.failed;
    },
    planAsJson: () => jsonText(planAsJson(plan)),
  });
}

function planAsJson(plan: DrillPlan): object {
  const steps = Object.entries(stepTitles(plan)).map(([id, title]) => ({ id, title }));
  const { home: from, passive: to, readiness } = plan;
  return { from, to, readiness, steps, services: plan.services.map((service) => ({ service })) };
}

function describeDrillPlan(plan: DrillPlan): string {
  const steps = Object.values(stepTitles(plan)).map((title, at) => `${at + 1}. ${title}`);
  return `${[plan.readiness, ...steps, `services: ${[...plan.services, ...plan.units].join(', ')}`].join('\n')}\n`;
}

/** Formats the report: each step with the results of its service tests, then the overall result and what it does not cover. */
export function describeDrill({ result, from, to, activeNode, steps, services, unasked }: DrillReport): string {
  const proofs = [...services, ...unasked.map((one) => ({ ...one, result: 'skipped' }))];
  const mark = (outcome: string): string => (outcome === 'failed' ? 'FAILED' : outcome).padEnd(8);
  const asked: Readonly<Record<string, string>> = { prove: to, 'prove-back': from };
  const lines = steps.flatMap((step) => [
    `${mark(step.result)}${step.title} (${step.seconds.toFixed(1)} s)${step.detail && `: ${toObservation(step.detail).evidence}`}`,
    ...remedyLines(toObservation(step.detail).remedy ?? '', { label: '        to do: ' }),
    ...proofs
      .filter(({ node }) => node === asked[step.id])
      .map((proof) => `        ${mark(proof.result)}${proof.service.padEnd(12)} ${proof.detail}`),
  ]);
  const standing =
    activeNode === null ? 'no node is known to be active: see xcatha-setup status' : `${activeNode} is the active node`;
  const wayBack =
    activeNode === to ? `\nto move the management node back, run on ${from}:\n  xcatha-failover --activate` : '';
  const gaps = notAskedText(proofs.filter((proof) => proof.result === 'skipped'));
  return `${[...lines, `drill ${result}: ${standing}${gaps}${wayBack}`].join('\n')}\n`;
}

/** Such as `; not asked: ntp, dhcpd on mn1`. A service that was skipped on both nodes is given without one. */
function notAskedText(skipped: DrillReport['unasked']): string {
  const names = skipped.map(({ service, node }) =>
    skipped.some((other) => other.service === service && other.node !== node) ? service : `${service} on ${node}`,
  );
  return names.length === 0 ? '' : `; not asked: ${[...new Set(names)].join(', ')}`;
}
