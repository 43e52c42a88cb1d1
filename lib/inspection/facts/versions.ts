import { osRelease } from '../../host/os-release';
import { databaseContext } from '../../local-services';
import type { Deadline } from '../../ocf/deadline';
import { databaseFor } from '../../resources/database/engines';
import { xcatVersion } from '../../xcat/installation';
import type { DatabaseEngine } from '../../xcat/layout';
import type { NodeRecord } from '../../xcat/records/node-record';

/** The versions that must match on all nodes. */
export type Versions = Pick<NodeRecord, 'xcatVersion' | 'distribution' | 'databaseVersion'>;

/**
 * The versions on this node. Of several database servers, the one of the `expected` version counts. While xcatd is starting and does not
 * answer, the xCAT version comes from this node's `own` record. @throws Error.
 */
export async function localVersions(
  database: DatabaseEngine,
  deadline: Deadline,
  expected: string | undefined,
  own?: NodeRecord,
): Promise<Versions> {
  const version = (await xcatVersion(deadline)) ?? own?.xcatVersion;
  if (version === undefined) {
    throw new Error('lsxcatd -v reports no xCAT version: check that xCAT works on this node');
  }
  const databaseVersion = await databaseFor(database).version(databaseContext(deadline), expected);
  return {
    xcatVersion: version,
    distribution: distributionName(),
    ...(databaseVersion === undefined ? {} : { databaseVersion }),
  };
}

/** The distribution with its major release: within one, nodes are upgraded one after the other. */
function distributionName(): string {
  const { id, version } = osRelease();
  return `${id} ${version.split('.')[0] ?? ''}`.trim();
}
