import { test } from 'tap';
import { remedyText } from '../../../../lib/findings/remedy';
import { failedDeviceFindings } from '../../../../lib/inspection/rules/failed-devices';
import { checked, clusterOf, goodFacts } from './samples';

// A fenced node that nothing powers on again.

const pair = (name: string, value: string) => `<nvpair id="own-${name}" name="${name}" value="${value}"/>`;

/** fencing-levels, if fence-mn1 skips its "on" and has these further settings. */
async function withSkippedOn(reboot: string, meta = '') {
  const cib = (xml: string) =>
    xml.replace(
      /name="pcmk_reboot_action" value="off"\/>(.*?<\/instance_attributes>)/s,
      `name="pcmk_reboot_action" value="${reboot}"/>${pair('pcmk_on_action', 'metadata')}$1<meta_attributes id="m">${meta}</meta_attributes>`,
    );
  return checked(await goodFacts({}, { cib })).find(({ id }) => id === 'fencing-levels');
}

test('a device with pcmk_on_action=metadata but without xcatha-power-on gets a warning, unless the node is to stay off', async (t) => {
  t.match(await withSkippedOn('reboot'), {
    state: 'warning',
    evidence: 'fence-mn1 has pcmk_on_action=metadata without xcatha-power-on=true, so a fenced node stays off',
    advice: /pcmk_reboot_action=off.*: crm_resource --resource fence-mn1 --delete-parameter pcmk_on_action$/,
  });
  t.equal((await withSkippedOn('reboot', pair('xcatha-power-on', 'true'))).state, 'ok');
  t.equal((await withSkippedOn('off')).state, 'ok');
});

test('a failed power-on is reported by check and status while the node is offline', async (t) => {
  const note = '2026-11-25 04:06:30: fence-mn1 could not power mn1 on: no status';
  const cib = (xml: string) =>
    xml.replace(
      /(<node_state [^>]*uname="mn2"[^>]*)\/>/,
      `$1><transient_attributes><instance_attributes>${pair('xcatha-left-off-mn1', note)}</instance_attributes></transient_attributes></node_state>`,
    );
  const mon = (xml: string) => xml.replace(/(<node name="mn1"[^>]* online=)"true"/, '$1"false"');
  const result = async (edits) => checked(await goodFacts({}, edits)).find(({ id }) => id === 'fencing-failures');
  t.match(await result({ cib, mon }), { state: 'warning', evidence: note });
  const [finding] = failedDeviceFindings(await clusterOf({ cib, mon }));
  t.strictSame([finding?.evidence, remedyText(finding?.remedy ?? '')], [note, 'if mn1 is still off, power it on']);
  t.equal((await result({ cib })).state, 'ok', 'it is back');
  t.equal((await result({ mon })).state, 'ok', 'it is offline for another reason');
});
