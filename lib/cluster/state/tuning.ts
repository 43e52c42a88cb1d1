import { type Cib, clusterProperty } from '../../pacemaker/cib';
import { tuningProperties } from '../configuration/model';

/** The properties of --tune-cluster that have no value in this cluster. */
export function unsetTuningProperties(cib: Cib): string[] {
  // Pacemaker 3.0.2 has renamed stonith-max-attempts.
  const isSet = (name: string) =>
    clusterProperty(cib, name) ?? clusterProperty(cib, name.replace('stonith-', 'fencing-'));
  return Object.keys(tuningProperties).filter((name) => !isSet(name));
}
