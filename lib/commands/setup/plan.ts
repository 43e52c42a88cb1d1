import type { RemovalStep, Step } from '../../changes/runner/step';
import { drbdStep, handOverDrbdStep, hideDrbdSecretStep, removeDrbdStep } from '../../features/drbd/steps';
import { extraVipsStep } from '../../features/extra-vips/steps';
import { sharesStep } from '../../features/shares/steps';
import { restoreUnitLinksStep, unitsStep } from '../../features/units/steps';
import { deleteOldOptionsStep } from './compat/pending-options';
import { keepAddressStep, keepHostnameStep } from './kept-address/steps';
import { attachStep, deactivateStep, duplicateAddressStep, removeLeftoversStep, vipStep } from './steps/activation';
import { hostsEntryStep } from './steps/address-change';
import { attributesStep, readdressXcatStep } from './steps/attributes';
import { copyBackStep, preCopyBackStep } from './steps/copy-back';
import { copyDataStep, preCopyDataStep } from './steps/data';
import { databaseStep } from './steps/database';
import { fencingWaiverStep } from './steps/fencing-waiver';
import { awaitOtherGuardsStep, guardDiskStep, removeDiskGuardStep } from './steps/guard-disk';
import { interfaceNamesStep } from './steps/interfaces';
import { joinDataSetStep, leaveDataSetStep } from './steps/join';
import { keepServicesRunningStep } from './steps/keep-services';
import { linkedIsosStep } from './steps/linked-isos';
import { mergeLocalWritesStep } from './steps/merge-writes';
import { finishRestartStep, withNetmaskRestart } from './steps/netmask';
import { hostReferencesStep } from './steps/new-host';
import { policyStep } from './steps/policy';
import { firstStartStep, refreshProbesStep, registerStep, removeGroupStep } from './steps/register';
import { admitHostStep, removeFormerNodesStep } from './steps/replacement';
import { restoreLocalConfigStep } from './steps/restore-config';
import { restoreUnitsStep } from './steps/restore-units';
import { removeSelinuxPolicyStep, selinuxLabelsStep, selinuxPolicyStep } from './steps/selinux';
import { serviceDataStep } from './steps/service-data';
import { servicesStep } from './steps/services';
import { removeSshKeysStep, sshKeysStep } from './steps/ssh';
import { stoppedResourcesStep } from './steps/stopped-resources';

/**
 * The steps that set up a node. The first node copies its data and changes only the copy. Its local xCAT is thus untouched until the step
 * "services", and a rollback only has to move the copy aside. DNS and DHCP are away from "service-data" until the group starts, so
 * whatever can be done earlier comes before that.
 */
export const setupPlan: readonly Step[] = [
  selinuxPolicyStep,
  drbdStep,
  hostsEntryStep,
  duplicateAddressStep,
  preCopyDataStep,
  vipStep,
  copyDataStep,
  unitsStep,
  sharesStep,
  selinuxLabelsStep,
  attachStep,
  extraVipsStep,
  attributesStep,
  databaseStep,
  policyStep,
  servicesStep,
  sshKeysStep,
  serviceDataStep,
  deactivateStep,
  admitHostStep,
  joinDataSetStep,
  interfaceNamesStep,
  hideDrbdSecretStep,
  handOverDrbdStep,
  withNetmaskRestart(registerStep),
  finishRestartStep,
  guardDiskStep,
  fencingWaiverStep,
  deleteOldOptionsStep,
  removeFormerNodesStep,
  refreshProbesStep,
  firstStartStep,
  mergeLocalWritesStep,
  linkedIsosStep,
  hostReferencesStep,
  stoppedResourcesStep,
];

/**
 * The steps that remove a node: roughly the set-up in reverse, except that services start only once xCAT uses the local data, and the node
 * leaves the data set last.
 */
export const removalPlan: readonly RemovalStep[] = [
  preCopyBackStep,
  removeGroupStep,
  removeDiskGuardStep,
  removeLeftoversStep,
  copyBackStep,
  keepAddressStep,
  readdressXcatStep,
  restoreLocalConfigStep,
  keepServicesRunningStep,
  restoreUnitLinksStep,
  restoreUnitsStep,
  removeSshKeysStep,
  removeDrbdStep,
  awaitOtherGuardsStep,
  keepHostnameStep,
  removeSelinuxPolicyStep,
  leaveDataSetStep,
];
