import { test } from 'tap';
import { statusCode } from '../../../../../lib/commands/check/status/report';
import { storage } from '../defects/edits';
import { checked, goodFacts, passiveFacts, record } from '../samples';
import { statusOf, statusText } from './support';

/** Removes a resource from the CIB, and from crm_mon's output. */
const deleting = (id: string) => ({
  cib: (text: string) => text.replace(new RegExp(`<primitive id="${id}".*?</primitive>`, 's'), ''),
  mon: (text: string) => text.replace(new RegExp(`<resource id="${id}".*?</resource>`, 's'), ''),
});

const ungrouping = {
  cib: (text: string) => text.replace(/<\/?group\b[^>]*>/g, ''),
  mon: (text: string) => text.replace(/<\/?group\b[^>]*>/g, ''),
};

const findingsOf = (facts) =>
  checked(facts)
    .filter(({ state }) => state !== 'ok' && state !== 'skipped')
    .map(({ id }) => id);

test('status names a deleted resource on either node, and exits with 2', async (t) => {
  for (const id of ['xcat-network', 'xcat-services', 'xcat-db', 'xcat-shareddata', 'xcat-vip']) {
    for (const facts of [await goodFacts({}, deleting(id)), await passiveFacts({}, deleting(id))]) {
      t.equal(statusCode(statusOf(facts)), 2, id);
      t.match(statusText(facts), new RegExp(`is incomplete.* lacks ${id}, .* xcatha-setup .*; absent: ${id} `));
    }
  }
});

test('status names fs-xcat if only the resource below it is left', async (t) => {
  const adding = (xml: string) => goodFacts({}, { cib: (text: string) => text.replace('</resources>', `${xml}$&`) });
  const disk = '<primitive id="xcat-disk" class="ocf" provider="xcat" type="xcat-shareddata"/>';
  t.match(statusText(await adding(disk)), /lacks fs-xcat, so nothing mounts/);
  t.notMatch(statusText(await adding(`${disk}<primitive id="fs-xcat" type="Filesystem"/>`)), /lacks/);
});

test('a pair whose xcat-services runs DNS and DHCP needs no xcat-network', async (t) => {
  const { cib, mon } = deleting('xcat-network');
  const edits = { mon, cib: (text: string) => cib(text).replace(/<nvpair [^>]*name="except"[^>]*>/, '') };
  t.equal(statusCode(statusOf(await goodFacts({}, edits))), 0);
});

test('a further address that is recorded but not registered is reported, with both ways out', async (t) => {
  const extraVips = [{ ip: '10.89.0.100', prefix: 24, nic: 'eth1', hostname: 'bmc' }];
  const recordedOn = async (node: string) =>
    goodFacts(storage({ records: [record('mn1'), record('mn2'), record(node, { extraVips })] })(await goodFacts()));
  const facts = await recordedOn('mn2');
  t.equal(statusCode(statusOf(facts)), 1);
  t.match(
    statusText(facts),
    /lacks xcat-vip-10.89.0.100, .* --extra-vip 10.89.0.100\/24,eth1,bmc .* retire --extra-vip/,
  );
  t.strictSame(findingsOf(facts), ['group-registered']);
  t.equal(statusCode(statusOf(await recordedOn('departed'))), 0);
});

test('after a deletion of the group, a note has the remedy, and check advises nothing else', async (t) => {
  const holdingAddress = await passiveFacts({ addresses: (await goodFacts()).addresses }, ungrouping);
  t.match(statusText(holdingAddress), /no group g-xcat \(see the note\) note .* register it again: xcatha-setup /);
  t.strictSame(findingsOf(holdingAddress), ['group-registered']);
});

test('without a group, the headline does not refer to a note about something else', async (t) => {
  const cib = (text: string) => deleting('xcat-network').cib(text.replace(/<group .*<\/group>/s, ''));
  const facts = await passiveFacts({}, { cib, mon: ungrouping.mon });
  const cluster = facts.cluster.known;
  const nodes = cluster.situation.nodes.map((node) => ({ ...node, unclean: node.name === 'mn2' }));
  const text = statusText({ ...facts, cluster: { known: { ...cluster, situation: { ...cluster.situation, nodes } } } });
  t.match(text, /no group g-xcat \(xcatha-setup registers it.* note mn2 has failed/);
});
