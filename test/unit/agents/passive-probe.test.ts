import { existsSync } from 'node:fs';
import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-shareddata';
import { machine, type Program } from './machine';

const files = {
  '/var/lib/xcatha/set.json': '{"set":"our-set"}',
  '/var/lib/pacemaker/cib/cib.xml': `<cib><configuration><resources>
    <primitive id="fs-xcat" type="Filesystem"><instance_attributes id="fs">
      <nvpair name="directory" value="/shared"/><nvpair name="device" value="/dev/mapper/xcat"/>
    </instance_attributes></primitive></resources></configuration><status/></cib>`,
};

function probe(t: Test, attrd_updater: Program) {
  const node = machine(t, { files, programs: { attrd_updater }, simulatedTime: true });
  node.systemd.begin('/usr/sbin/pacemakerd', 4_900_000);
  return node.run(agent, 'monitor', { directory: '/shared', CRM_meta_interval: '0', CRM_meta_timeout: '20000' });
}

test("a passive node's probe returns 'not running' while the attribute manager does not answer", async (t) => {
  t.strictSame(await probe(t, () => null), { code: 7, reason: '' });
});

test('it reports what it knows, and writes nothing to the disk', async (t) => {
  const updates: string[] = [];
  const attrd_updater: Program = ([, name, action]) => {
    if (action === '--query') return `name="${name}" host="mn2" value="our-set/8"\n`;
    updates.push(`${name} ${action}`);
    return undefined;
  };
  t.match(await probe(t, attrd_updater), { code: 7 });
  t.strictSame(updates.sort(), ['xcatha-flushed-shared --update=this-boot/0', 'xcatha-generation --update=our-set/8']);
  t.notOk(existsSync('/var/lib/xcatha/generation'));
});
