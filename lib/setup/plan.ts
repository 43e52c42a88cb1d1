import type { RemovalStep, Step } from '../steps/step';
import { deactivate, links, removeLeftovers, vip, vipFree } from './steps/activation';
import { attributes, readdressXcat } from './steps/attributes';
import { copyBack, data } from './steps/data';
import { database } from './steps/database';
import { drbd, releaseDrbd, removeDrbd } from './steps/drbd';
import { extraVips } from './steps/extra-vips';
import { join, leave } from './steps/join';
import { pendingOptions } from './steps/pending-options';
import { policy } from './steps/policy';
import { probes } from './steps/probes';
import { register, removeGroup } from './steps/register';
import { admission, formerNodes } from './steps/replacement';
import { serviceData } from './steps/service-data';
import { keepServicesRunning, restoreLocalConfig, restoreUnits, services } from './steps/services';
import { shares } from './steps/shares';
import { removeSsh, ssh } from './steps/ssh';
import { restoreUnitLinks } from './steps/unit-links';
import { units } from './steps/units';

/**
 * The set-up of a node. The first one copies its data, and changes only the copy: until the step "services" its own xCAT is as it was,
 * and taking all back means putting the copy aside.
 */
export const plan: readonly Step[] = [
  drbd,
  vipFree,
  vip,
  data,
  units,
  shares,
  links,
  extraVips,
  attributes,
  database,
  policy,
  serviceData,
  deactivate,
  services,
  ssh,
  admission,
  join,
  pendingOptions,
  releaseDrbd,
  register,
  formerNodes,
  probes,
];

/**
 * How a node that was set up leaves: the same backwards, but services wait until xCAT works on this node's own data, and the node
 * belongs to the data set until all else is done.
 */
export const removalPlan: readonly RemovalStep[] = [
  removeGroup,
  removeLeftovers,
  copyBack,
  readdressXcat,
  restoreLocalConfig,
  keepServicesRunning,
  restoreUnitLinks,
  restoreUnits,
  removeSsh,
  removeDrbd,
  leave,
];

/** Those of them that concern this node. */
export function removalSteps(): RemovalStep[] {
  return removalPlan.filter((step) => step.applies?.() ?? true);
}
