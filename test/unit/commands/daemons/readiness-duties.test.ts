import { test } from 'tap';
import { Deadline } from '../../../../lib/ocf/deadline';

const lib = '../../../../lib';

test('during a start of the services, the active node lists itself for a command, but not for the timer', async (t) => {
  const listedFor = async (isStarting: boolean) => {
    const listed: string[] = [];
    const { reportAndTest } = t.mockRequire(`${lib}/commands/daemons/readiness-duties`, {
      [`${lib}/readiness/comparison/refresh`]: { refreshReport: async (occasion: string) => listed.push(occasion) },
      [`${lib}/resources/services/started-services`]: { isAnyStartRunning: () => isStarting },
      [`${lib}/xcat/attached-data`]: { dataSetInUse: () => ({}) },
      [`${lib}/xcat/records/local-data-set`]: { isSetUp: () => true },
    });
    for (const occasion of ['timer', 'check']) await reportAndTest(occasion, () => {}, Deadline.in(60_000));
    return listed;
  };
  t.strictSame([await listedFor(true), await listedFor(false)], [['check'], ['timer', 'check']]);
});
