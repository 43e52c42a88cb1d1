import { type Test, test } from 'tap';
import { xcatdPsTitles } from '../../../lib/resources/services/xcatd/service';
import { bannedResources } from '../../campaign/bans';
import type { Observation } from '../../cluster/clients/observer';
import type { Site } from '../../cluster/support/site';

/** Waits, on a fake clock, for a pair whose node mn1 has lost its power. It serves from `takeoverAt` on, or as soon as mn1 is back. */
async function recover(t: Test, { takeoverAt = Number.POSITIVE_INFINITY, quorate = 'Yes' }) {
  const { waitForRecovery } = t.mockRequire<typeof import('../../campaign/recovery')>('../../campaign/recovery', {
    '../../lab/insight': { suspendedPrograms: () => [], processTitles: () => xcatdPsTitles },
  });
  let now = 0;
  let bootedAt: number | undefined;
  const observations: Observation[] = [];
  const sleep = async (ms: number) => {
    now += ms;
    const serves = now >= takeoverAt || bootedAt !== undefined;
    observations.push({ at: now, dns: serves, xcat: serves, holders: [] });
  };
  const boot = async () => {
    now += 5000;
    bootedAt = now;
  };
  const mn1 = { name: 'mn1', hasPower: () => bootedAt !== undefined, boot };
  const exec = async ([program]: string[]) => ({
    stdout: program === 'systemctl' ? 'active\nactive\nactive\n' : `Quorate:          ${quorate}\n`,
  });
  const mn2 = { name: 'mn2', hasPower: () => true, initPid: () => 1, exec };
  const status = async () => ({
    quorate: true,
    nodes: [mn1, mn2].map(({ name, hasPower }) => ({ name, online: hasPower() })),
    resources: [{ id: 'xcat-vip', active: true, pending: '', nodes: ['mn2'] }],
  });
  const lab = { vip: '10.88.0.100', nodes: [mn1, mn2], node: () => mn2, cluster: { status } };
  const site = { lab, names: {}, engine: {} } as unknown as Site;
  return { ...(await waitForRecovery(site, { observations, now: () => now, sleep }, 0)), bootedAt };
}

test('a slow takeover needs no repair, and the lost node boots only after it', async (t) => {
  const { problem, possibleAt, bootedAt = 0 } = await recover(t, { takeoverAt: 150_000 });
  t.equal(problem, undefined);
  t.equal(possibleAt, 0);
  t.ok(bootedAt > 150_000);
});

test('a takeover that fails is not hidden by booting the lost node', async (t) => {
  t.same(await recover(t, {}), { problem: '10.88.0.100 does not serve', possibleAt: 0, bootedAt: undefined });
});

test('where the survivor has no quorum, the fault ends when the other node has booted', async (t) => {
  t.same(await recover(t, { quorate: 'No' }), { possibleAt: 5000, bootedAt: 5000 });
});

test('only our resources that are banned from the target are cleaned up before a move', async (t) => {
  const history = (id: string, count?: string) =>
    `<resource_history id="${id}" migration-threshold="3"${count ? ` fail-count="${count}"` : ''}/>`;
  const xml = `<pacemaker-result><node_history>
    <node name="mn1">${history('xcat-db', '3')}</node>
    <node name="mn2">
      ${history('xcat-vip', '1000000')}${history('xcat-shareddata')}${history('xcat-db', '2')}
      ${history('xcat-services', 'INFINITY')}${history('fence-mn1', '1000000')}
    </node>
  </node_history></pacemaker-result>`;
  t.same(await bannedResources(xml, 'mn2'), ['xcat-vip', 'xcat-services']);
  t.same(await bannedResources(xml, 'mn1'), ['xcat-db']);
  t.same(await bannedResources('<pacemaker-result><node_history/></pacemaker-result>', 'mn1'), []);
});
