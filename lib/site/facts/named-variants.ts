import { registeredParameters } from '../../cluster/state/group';
import { unitProcesses } from '../../host/programs/unit-processes';
import { installedUnit, isEnabledAtBoot } from '../../host/programs/units';
import type { Deadline } from '../../ocf/deadline';
import { wordsOf } from '../../ocf/parameters';
import type { Cib } from '../../pacemaker/cib';
import { serviceResources } from '../../services/role-services';
import { askedServices } from '../../services/selection';

/** Red Hat's other units for BIND. xCAT stops and starts only `named`, so the cluster does not run them either. */
const variants = ['named-chroot', 'named-sdb-chroot', 'named-sdb', 'named-pkcs11'];

/**
 * Those of them that run on this node or start at boot, and so would hold the port of the cluster's name server. None where the cluster
 * runs no name server, by its parameters or because `hasExternalDns`.
 */
export async function namedVariantsInUse(
  cib: Cib | undefined,
  hasExternalDns: () => Promise<boolean>,
  deadline: Deadline,
): Promise<string[]> {
  const inUse: string[] = [];
  // Where named.service is a link to one of them, xCAT and the cluster run that one.
  for (const unit of variants.filter((name) => installedUnit([name]) === name && installedUnit(['named']) !== name)) {
    if (unitProcesses(unit).length > 0 || (await isEnabledAtBoot(unit, deadline))) inUse.push(unit);
  }
  return inUse.length > 0 && runsNamed(cib) && !(await hasExternalDns()) ? inUse : [];
}

function runsNamed(cib: Cib | undefined): boolean {
  const parameters = cib && registeredParameters(cib);
  if (!parameters) return true;
  return serviceResources.some((id) => {
    const { services, except } = parameters[id] ?? {};
    const { names } = askedServices({ services: wordsOf(services), except: wordsOf(except) });
    return id in parameters && names.includes('named');
  });
}
