import { writeFileSync } from 'node:fs';
import { test } from 'tap';
import { Deadline } from '../../../../lib/ocf/deadline';
import { takeOwnership } from '../../../../lib/resources/shared-data/claim';
import { actionOwnerId } from '../../../../lib/resources/shared-data/owner';
import { machine } from '../../agents/machine';
import { recordingLog } from '../../support';

const record = '/shared/.xcatha/owner.json';
const owner = { node: 'mn2', boot: 'its boot', claim: 'c', state: 'held', byCluster: true };

for (const [title, rejoins] of [
  ['fails as soon as the owner is a member again', true],
  ['waits for the release by an owner that stays cut off', false],
] as const) {
  test(`without fencing, a start ${title}`, async (t) => {
    let isOnline = false;
    const crm_mon = () => `<crm_mon><nodes><node name="mn2" id="2" online="${isOnline}"/></nodes></crm_mon>`;
    machine(t, { files: { [record]: JSON.stringify(owner) }, programs: { crm_mon }, simulatedTime: true });
    const beat = setInterval(() => writeFileSync('/shared/.xcatha/owner.alive.mn2', `${performance.now()}`), 10_000);
    setTimeout(() => (isOnline = rejoins), 25_000);
    setTimeout(() => writeFileSync(record, JSON.stringify({ ...owner, state: 'released' })), 60_000);
    const claim = takeOwnership('/shared', actionOwnerId('mn1'), 30_000, Deadline.in(170_000), recordingLog());
    await (rejoins ? t.rejects(claim, { id: 'owned', message: /mn2, which is alive/ }) : t.resolves(claim));
    clearInterval(beat);
  });
}
