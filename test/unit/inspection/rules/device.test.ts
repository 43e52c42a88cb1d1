import { test } from 'tap';
import { unsafeRepairProblem } from '../../../../lib/inspection/rules/device';
import type { Cib } from '../../../../lib/pacemaker/cib';
import { cib } from '../../cluster/sources';
import { printed } from '../../support';

function mounting(device: string): Promise<Cib> {
  const parameters = `<instance_attributes id="i"><nvpair id="d" name="device" value="${device}"/></instance_attributes>`;
  return cib(`<primitive id="fs-xcat" class="ocf" provider="heartbeat" type="Filesystem">${parameters}</primitive>`);
}

test('the set-up replaces a tag only while the cluster knows where the disk is mounted', async (t) => {
  const tagged = await mounting('LABEL=a/b');
  t.match(
    printed(unsafeRepairProblem)(tagged, undefined),
    /unmount the disk .* crm_resource -r fs-xcat -p device -v '\/dev\/disk\/by-label\/a\\x2fb'$/,
  );
  t.match(printed(unsafeRepairProblem)(await mounting('LABEL=dät'), undefined), /run CHARSET=UTF-8 crm_resource /);
  t.equal(printed(unsafeRepairProblem)(tagged, 'mn1'), undefined);
  t.equal(printed(unsafeRepairProblem)(await mounting('/dev/sdb'), undefined), undefined);
  t.equal(printed(unsafeRepairProblem)(await cib(), undefined), undefined);
});
