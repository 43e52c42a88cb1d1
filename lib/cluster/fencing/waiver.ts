import { type Cib, fencingSetting } from '../../pacemaker/cib';
import { propertySets, readPropertySet } from '../property-set';

// The property stonith-enabled=false does not tell whether it is meant to stay. So a property set records an explicit --no-fencing.

export function hasWaiver(cib: Cib): boolean {
  return readPropertySet(cib, propertySets.noFencing) !== undefined;
}

/** Whether fencing is off although nobody has accepted that, as when it was left off after some work. */
export function isFencingLeftOff(cib: Cib): boolean {
  return !fencingSetting(cib).enabled && !hasWaiver(cib);
}
