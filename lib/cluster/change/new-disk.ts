import { Failure } from '../../ocf/failure';
import { escapeXmlAttr } from '../../ocf/xml';
import { queryCib, runToolOk } from '../../pacemaker/access';
import { type Cib, findConstraint } from '../../pacemaker/cib';
import { diskId, filesystemId } from '../configuration/model';
import type { FileSystemRequest } from '../configuration/storage';
import { changeCib, deleteElements } from './draft';
import { writeParameter } from './resource-settings';

// During a change of the shared disk, a ban keeps xcat-disk stopped, and with it all that uses the disk. A second constraint names the node
// that makes the change, and has everything start there again. Unlike a target-role, neither can be mistaken for the administrator's.

const banId = 'xcatha-new-disk-stop';
const preferenceId = 'xcatha-new-disk-node';

export const diskChangeXpath = `//rsc_location[@id='${preferenceId}']`;

/** The node whose change of the disk has constraints in the cluster. */
export function nodeChangingDisk(cib: Cib): string | undefined {
  return findConstraint(cib, preferenceId)?.attributes.node;
}

/** @throws Failure `cluster-refused`. */
export async function banDisk(node: string): Promise<void> {
  const constraints = `<constraints>
    <rsc_location id="${preferenceId}" rsc="${diskId}" node="${escapeXmlAttr(node)}" score="INFINITY"/>
    <rsc_location id="${banId}" rsc="${diskId}">
      <rule id="${banId}-rule" score="-INFINITY"><expression id="${banId}-all" attribute="#uname" operation="defined"/></rule>
    </rsc_location>
  </constraints>`;
  await runToolOk('cibadmin', ['--modify', '--xml-text', constraints], {});
}

/** Gives both resources the new disk and lifts the ban, in one atomic change. @throws Failure `cluster-*`, also if the ban is gone. */
export async function registerDisk({ device, type, options = '' }: FileSystemRequest): Promise<void> {
  const cib = await queryCib();
  const ban = findConstraint(cib, banId);
  if (!ban) throw new Failure('cluster-refused', `${banId} was deleted, so the old disk may have been used again`);
  await changeCib(cib, {}, async ({ access }) => {
    await writeParameter(diskId, 'device', device, access);
    for (const [name, value] of Object.entries({ device, fstype: type, options }))
      await writeParameter(filesystemId, name, value, access);
    await deleteElements([ban], access);
  });
}

/** @throws Failure `cluster-*`. */
export async function deleteDiskConstraints(): Promise<void> {
  const cib = await queryCib();
  const constraints = [banId, preferenceId].flatMap((id) => findConstraint(cib, id) ?? []);
  await deleteElements(constraints, {});
}
