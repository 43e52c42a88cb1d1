import { certificatesDefects } from './defects/certificates';
import { clusterDefects } from './defects/cluster';
import { dataDefects } from './defects/data';
import { databaseDefects } from './defects/database';
import type { Defect } from './defects/edits';
import { fencingDefects } from './defects/fencing';
import { groupDefects } from './defects/group';
import { hostDefects } from './defects/host';
import { hostSoftwareDefects } from './defects/host-software';
import { localStateDefects } from './defects/local-state';
import { namesDefects } from './defects/names';
import { networkDefects } from './defects/network';
import { nodesDefects } from './defects/nodes';
import { runningDefects } from './defects/running';
import { servicesDefects } from './defects/services';
import { xcatDefects } from './defects/xcat';

/** At least one defect for every check, grouped like the checks' source files. */
export const defects: readonly Defect[] = [
  ...certificatesDefects,
  ...clusterDefects,
  ...dataDefects,
  ...databaseDefects,
  ...fencingDefects,
  ...groupDefects,
  ...hostDefects,
  ...hostSoftwareDefects,
  ...localStateDefects,
  ...namesDefects,
  ...networkDefects,
  ...nodesDefects,
  ...runningDefects,
  ...servicesDefects,
  ...xcatDefects,
];
