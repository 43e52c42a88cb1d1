import { Drill, type DrillReport, stepTitles } from '../failover/drill/drill';
import type { DrillPlan } from '../failover/drill/plan';
import { openSyslog } from '../host/syslog';
import { attempt } from '../ocf/failure';
import type { Options } from '../site/options';
import { exit } from './command';
import { abortOnSignals, newReporter } from './interaction';
import { print } from './terminal';

const program = 'xcatha-failover';

/** Runs the planned `xcatha-failover --drill`, and returns its exit code. @throws Failure as Drill.run. */
export async function performDrill(plan: DrillPlan, { dryRun, json, waitForRequests }: Options): Promise<number> {
  if (dryRun) {
    print(json ? jsonText(planAsJson(plan)) : describeDrillPlan(plan));
    return exit.done;
  }
  // The move ends an ssh session to the virtual address, and may end processes whose working directory is on the shared storage.
  process.on('SIGHUP', () => {});
  process.stderr.on('error', () => {});
  process.chdir('/');
  const show = newReporter(program, json ? process.stderr : process.stdout);
  show.line(plan.readiness);
  show.line(
    `the drill goes on if this session ends; its report is also in journalctl -t ${program} on ${plan.found.node}`,
  );
  const stop = abortOnSignals(program, ['SIGINT', 'SIGTERM']);
  const report = await new Drill(plan, { show, stop }, waitForRequests).run();
  const text = describeDrill(report);
  openSyslog(program)(text.trimEnd());
  // The terminal may be gone.
  attempt(() => print(json ? jsonText(report) : `\n${text}`));
  return report.result === 'passed' ? exit.done : exit.failed;
}

function planAsJson(plan: DrillPlan): object {
  const steps = Object.entries(stepTitles(plan)).map(([id, title]) => ({ id, title }));
  const { home: from, standby: to, readiness } = plan;
  return { from, to, readiness, steps, services: plan.services.map((service) => ({ service })) };
}

function describeDrillPlan(plan: DrillPlan): string {
  const steps = Object.values(stepTitles(plan)).map((title, at) => `${at + 1}. ${title}`);
  return `${[plan.readiness, ...steps, `services: ${[...plan.services, ...plan.units].join(', ')}`].join('\n')}\n`;
}

/** Formats the report: each step with the results of its service tests, then the overall result. */
export function describeDrill({ result, from, to, activeNode, steps, services }: DrillReport): string {
  const mark = (outcome: string): string => (outcome === 'failed' ? 'FAILED' : outcome).padEnd(8);
  const asked: Readonly<Record<string, string>> = { prove: to, 'prove-back': from };
  const lines = steps.flatMap((step) => [
    `${mark(step.result)}${step.title} (${step.seconds.toFixed(1)} s)${step.detail && `: ${step.detail}`}`,
    ...services
      .filter(({ node }) => node === asked[step.id])
      .map((proof) => `        ${mark(proof.result)}${proof.service.padEnd(12)} ${proof.detail}`),
  ]);
  const standing =
    activeNode === null ? 'no node is known to be active: see xcatha-setup status' : `${activeNode} is the active node`;
  const wayBack = activeNode === to ? `; xcatha-failover --activate on ${from} moves the management node back` : '';
  return `${[...lines, `drill ${result}: ${standing}${wayBack}`].join('\n')}\n`;
}

function jsonText(document: object): string {
  return `${JSON.stringify(document, null, 2)}\n`;
}
