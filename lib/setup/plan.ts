import { drbd, releaseDrbd, removeDrbd } from '../features/drbd/steps';
import { extraVips } from '../features/extra-vips/steps';
import { shares } from '../features/shares/steps';
import { restoreUnitLinks, units } from '../features/units/steps';
import type { RemovalStep, Step } from '../runner/step';
import { pendingOptions } from './compat/pending-options';
import { attachStep, deactivate, duplicateAddressStep, removeLeftovers, vip } from './steps/activation';
import { hostsEntry } from './steps/address-change';
import { attributes, readdressXcat } from './steps/attributes';
import { copyBack, preCopyBack } from './steps/copy-back';
import { data, preCopyData } from './steps/data';
import { database } from './steps/database';
import { interfaces } from './steps/interfaces';
import { join, leave } from './steps/join';
import { mergeLocalWritesStep } from './steps/merge-writes';
import { policy } from './steps/policy';
import { firstStart, probes, register, removeGroup } from './steps/register';
import { admitHostStep, removeFormerNodesStep } from './steps/replacement';
import { serviceData } from './steps/service-data';
import { keepServicesRunning, restoreLocalConfig, restoreUnits, services } from './steps/services';
import { removeSsh, ssh } from './steps/ssh';

/**
 * The steps that set up a node. The first node copies its data and changes only the copy. Its local xCAT is thus untouched until the step
 * "services", and a rollback only has to move the copy aside. DNS and DHCP are away from "service-data" until the group starts, so
 * whatever can be done earlier comes before that.
 */
export const plan: readonly Step[] = [
  drbd,
  hostsEntry,
  duplicateAddressStep,
  preCopyData,
  vip,
  data,
  units,
  shares,
  attachStep,
  extraVips,
  attributes,
  database,
  policy,
  services,
  ssh,
  serviceData,
  deactivate,
  admitHostStep,
  join,
  interfaces,
  releaseDrbd,
  register,
  pendingOptions,
  removeFormerNodesStep,
  probes,
  firstStart,
  mergeLocalWritesStep,
];

/**
 * The steps that remove a node: roughly the set-up in reverse, except that services start only once xCAT uses the local data, and the node
 * leaves the data set last.
 */
export const removalPlan: readonly RemovalStep[] = [
  preCopyBack,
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
