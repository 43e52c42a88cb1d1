import { type PlainStep, StepPlan } from '../../../changes/runner/step';
import { sleep } from '../../../ocf/deadline';
import { tableCacheMs } from '../../../xcat/tables';
import type { TableReplacement } from './replacement';

export const xcatdStep: PlainStep<TableReplacement> = {
  id: 'xcatd-cache',
  title: () => 'xcatd answers from the new tables',

  async check({ plan }) {
    if (plan.difference.tables.length === 0 && !plan.unfinished) return StepPlan.unneeded('no table changes');
    return StepPlan.todo(
      `wait ${tableCacheMs / 1000} s for its cache to expire`,
      'print the makehosts, makedns and makedhcp that follow, without running them',
    );
  },

  async run({ context }) {
    await sleep(tableCacheMs);
    await context.finish();
  },
};
