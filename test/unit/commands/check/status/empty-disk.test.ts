import { test } from 'tap';
import { checked, passiveFacts } from '../samples';
import { statusOf } from './support';

const filesystem = `<primitive id="fs-xcat" class="ocf" provider="heartbeat" type="Filesystem">
  <instance_attributes id="fs"><nvpair id="fs-directory" name="directory" value="/shared"/></instance_attributes></primitive>`;

/** The facts of mn1 while the group is stopped, and the directory holds no data set. `node` is where fs-xcat runs. */
async function emptyDirectory(node: string | undefined, mountPoint: string, ownFileSystem?: string) {
  const state = node ? `role="Started"><node name="${node}"/>` : 'role="Stopped">';
  const cib = (text: string) => text.replace('</resources>', `${filesystem}$&`);
  const mon = (text: string) =>
    text
      .replace(/role="Started"([^>]*>)\s*<node name="mn2"[^>]*>/g, 'role="Stopped"$1')
      .replace('</resources>', `<resource id="fs-xcat" managed="true" ${state}</resource>$&`);
  const facts = await passiveFacts({}, { cib, mon });
  const empty = { manifest: undefined, owner: undefined, records: [], mountPoint, ownFileSystem };
  return { ...facts, storage: { known: { ...facts.storage.known, ...empty } } };
}

test('an empty disk that the cluster or an administrator has mounted here is reported as empty', async (t) => {
  for (const facts of [await emptyDirectory('mn1', '/shared'), await emptyDirectory(undefined, '/shared')]) {
    t.equal(statusOf(facts).mountedElsewhere, false);
    t.match(
      checked(facts).find(({ id }) => id === 'data-set'),
      { state: 'problem', evidence: 'holds no data set' },
    );
  }
});

test('an empty mount point is not taken for the disk', async (t) => {
  for (const node of ['mn2', undefined]) {
    t.equal(statusOf(await emptyDirectory(node, '/', 'the root file system of this node')).mountedElsewhere, true);
    t.equal(statusOf(await emptyDirectory(node, '/srv')).mountedElsewhere, true, 'on another local file system');
  }
});
