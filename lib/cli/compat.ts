import * as former from '../check/compat';
import { type CheckFacts, checkById, runCheck } from '../check/inspect';
import { valueOrSkip } from '../inspection/fact';
import { optionalTools, requiredTools } from '../inspection/facts/tools';
import { caSignatureFinding } from '../inspection/rules/certificates';
import { bannedNodesFinding } from '../inspection/rules/group';
import { databaseToolFinding, toolFinding } from '../inspection/rules/host';
import { nodeCountFinding, sameDataSetFinding, versionFinding } from '../inspection/rules/nodes';
import { attributesFinding, siteFinding } from '../inspection/rules/xcat';
import type { StepId } from '../journal/journal';

type CheckAlias = readonly [group: string, replacedBy: readonly [string, ...string[]], judge: former.LegacyCheck];

/**
 * Every check id that a release has published and that has since been replaced. It still appears in --json, with the key `replacedBy`, but not in
 * text output, and it does not affect the exit code. Never remove an entry.
 */
const formerChecks: Record<string, CheckAlias> = {
  'tools-required': ['host', ['tools-installed'], ({ tools }) => toolFinding(valueOrSkip(tools), requiredTools, true)],
  'tools-useful': ['host', ['tools-installed'], ({ tools }) => toolFinding(valueOrSkip(tools), optionalTools, false)],
  'tools-database': ['host', ['tools-installed'], databaseToolFinding],
  'cluster-quorum': ['cluster', ['cluster-in-charge'], former.quorumCheck],
  'cluster-standby': ['cluster', ['cluster-nodes'], former.standbyCheck],
  'cluster-maintenance': ['cluster', ['cluster-in-charge', 'cluster-nodes'], former.maintenanceCheck],
  'fencing-running': ['fencing', ['fencing-failures'], former.fencingDevicesCheck],
  'fencing-history': ['fencing', ['fencing-failures'], former.fencingHistoryCheck],
  'group-kept-off': ['group', ['group-nodes'], bannedNodesFinding],
  'group-managed': ['group', ['cluster-in-charge'], former.groupManagedCheck],
  'storage-writable': ['storage', ['storage-access'], former.storageWritableCheck],
  'data-paths': ['data', ['data-set'], former.dataPathsCheck],
  'data-detached': ['data', ['data-attached'], former.passiveNodeCheck],
  'nodes-joined': ['nodes', ['group-nodes'], nodeCountFinding],
  'nodes-set': ['nodes', ['nodes-agree'], sameDataSetFinding],
  'nodes-xcat-version': ['nodes', ['nodes-versions'], (facts) => versionFinding(facts, 'xcatVersion')],
  'nodes-distribution': ['nodes', ['nodes-versions'], (facts) => versionFinding(facts, 'distribution')],
  'nodes-database-version': ['nodes', ['nodes-versions'], (facts) => versionFinding(facts, 'databaseVersion')],
  'vip-absent': ['network', ['vip-held'], former.passiveNodeCheck],
  'hosts-vip': ['names', ['names-resolution'], former.hostsEntryCheck],
  'cfgloc-engine': ['database', ['database-cfgloc'], former.cfglocEngineCheck],
  'cfgloc-host': ['database', ['database-cfgloc'], former.cfglocHostCheck],
  'site-master': ['xcat', ['tables-address'], (facts) => siteFinding(facts, 'master')],
  'site-nameservers': ['xcat', ['tables-address'], (facts) => siteFinding(facts, 'nameservers')],
  'site-dhcpinterfaces': ['xcat', ['tables-address'], (facts) => siteFinding(facts, 'dhcpinterfaces')],
  'networks-tftpserver': ['xcat', ['tables-address'], columns('networks', 'tftpserver')],
  'networks-servers': ['xcat', ['tables-address'], columns('networks', 'dhcpserver', 'nameservers')],
  'noderes-servers': ['xcat', ['tables-address'], columns('noderes', 'xcatmaster', 'tftpserver', 'nfsserver')],
  'services-stopped': ['services', ['services-running'], former.passiveNodeCheck],
  'certificates-pair': ['certificates', ['certificates-there'], caSignatureFinding],
};

/** The same for the steps of the set-up. */
const formerSteps: Record<string, readonly [replacedBy: StepId, title: string]> = {
  hostname: ['vip', 'the virtual host name is set during the set-up'],
  xcat: ['links', 'xcatd answers during the set-up'],
};

function columns(table: string, ...names: string[]): former.LegacyCheck {
  return (facts) => attributesFinding(facts, (wrong) => wrong.table === table && names.includes(wrong.attribute));
}

/** Returns the results of the replaced checks. An exception in a check becomes its finding. */
export function checkAliases(facts: CheckFacts) {
  return Object.entries(formerChecks).map(([id, [group, replacedBy, judge]]) => {
    const successor = checkById(replacedBy[0]);
    return { ...runCheck(() => judge(facts, successor.judge), facts), id, group, replacedBy };
  });
}

/** Returns the set-up's steps, each followed by the former steps that it replaces. Those are reported with a duration of 0. */
export function withStepAliases(steps: readonly { readonly id: string }[]): object[] {
  return steps.flatMap((step) => [
    step,
    ...Object.entries(formerSteps)
      .filter(([, [successor]]) => successor === step.id)
      .map(([id, [, title]]) => ({
        ...step,
        id,
        title,
        ...('seconds' in step && { seconds: 0 }),
        replacedBy: [step.id],
      })),
  ]);
}
