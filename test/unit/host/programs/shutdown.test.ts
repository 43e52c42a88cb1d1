import { setTimeout as sleep } from 'node:timers/promises';
import { type Test, test } from 'tap';
import { abortOnShutdown } from '../../../../lib/host/programs/shutdown';
import { Failure } from '../../../../lib/ocf/failure';
import { machine } from '../../agents/machine';
import { failureFrom } from '../../support';

/** A node with these lines of `systemctl list-jobs`, on which the cluster owns named. */
function withJobs(t: Test, ...jobs: string[]): void {
  const files = { '/run/systemd/system/named.service.d/50-xcatha.conf': '' };
  machine(t, { files, programs: { systemctl: () => jobs.map((job, id) => ` ${id} ${job}\n`).join('') } });
}

const pacemakerStops = 'pacemaker.service stop running';
const endless = () => new Promise<void>(() => undefined);
const failing = () => Promise.reject(new Failure('unit-start', 'refused'));

for (const job of [
  'resource-agents-deps.target stop waiting',
  'named.service stop waiting',
  'ntpd.service start waiting',
]) {
  test(`a start is aborted while Pacemaker stops and systemd has the job "${job}"`, async (t) => {
    withJobs(t, pacemakerStops, job);
    t.match(await failureFrom(() => abortOnShutdown(endless(), 0)), { id: 'node-stopping' });
    t.match(await failureFrom(() => abortOnShutdown(failing())), { id: 'node-stopping', message: /\(refused\)$/ });
    await t.resolves(abortOnShutdown(Promise.resolve()));
  });
}

for (const jobs of [
  [pacemakerStops, 'corosync.service stop waiting', 'time-sync.target start waiting', 'named.service start running'],
  ['named.service start waiting'],
]) {
  test(`a start is not aborted by the systemd jobs: ${jobs.join(', ')}`, async (t) => {
    withJobs(t, ...jobs);
    t.match(await failureFrom(() => abortOnShutdown(failing())), { id: 'unit-start' });
  });
}

test('systemd is not asked during the first seconds of a start', async (t) => {
  withJobs(t, pacemakerStops, 'named.service stop waiting');
  await t.resolves(abortOnShutdown(sleep(1500), 600_000));
});
