import * as former from '../check/compat';
import { type CheckFacts, checkById, findingOf } from '../check/inspect';
import { valueOrSkip } from '../inspection/fact';
import { optionalTools, requiredTools } from '../inspection/facts/tools';
import { caSignatureFinding } from '../inspection/rules/certificates';
import { bannedNodesFinding } from '../inspection/rules/group';
import { databaseToolFinding, toolFinding } from '../inspection/rules/host';
import { sameDataSetFinding, twoNodesFinding, versionFinding } from '../inspection/rules/nodes';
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
  'cluster-quorum': ['cluster', ['cluster-in-charge'], former.quorum],
  'cluster-standby': ['cluster', ['cluster-nodes'], former.standby],
  'cluster-maintenance': ['cluster', ['cluster-in-charge', 'cluster-nodes'], former.maintenance],
  'fencing-running': ['fencing', ['fencing-failures'], former.fencingDevices],
  'fencing-history': ['fencing', ['fencing-failures'], former.fencingHistory],
  'group-kept-off': ['group', ['group-nodes'], bannedNodesFinding],
  'group-managed': ['group', ['cluster-in-charge'], former.groupManaged],
  'storage-writable': ['storage', ['storage-access'], former.storageWritable],
  'data-paths': ['data', ['data-set'], former.dataPaths],
  'data-detached': ['data', ['data-attached'], former.onPassiveNode],
  'nodes-joined': ['nodes', ['group-nodes'], twoNodesFinding],
  'nodes-set': ['nodes', ['nodes-agree'], sameDataSetFinding],
  'nodes-xcat-version': ['nodes', ['nodes-versions'], (facts) => versionFinding(facts, 'xcatVersion')],
  'nodes-distribution': ['nodes', ['nodes-versions'], (facts) => versionFinding(facts, 'distribution')],
  'nodes-database-version': ['nodes', ['nodes-versions'], (facts) => versionFinding(facts, 'databaseVersion')],
  'vip-absent': ['network', ['vip-held'], former.onPassiveNode],
  'hosts-vip': ['names', ['names-resolution'], former.hostsEntry],
  'cfgloc-engine': ['database', ['database-cfgloc'], former.cfglocEngine],
  'cfgloc-host': ['database', ['database-cfgloc'], former.cfglocHost],
  'site-master': ['xcat', ['tables-address'], (facts) => siteFinding(facts, 'master')],
  'site-nameservers': ['xcat', ['tables-address'], (facts) => siteFinding(facts, 'nameservers')],
  'site-dhcpinterfaces': ['xcat', ['tables-address'], (facts) => siteFinding(facts, 'dhcpinterfaces')],
  'networks-tftpserver': ['xcat', ['tables-address'], columns('networks', 'tftpserver')],
  'networks-servers': ['xcat', ['tables-address'], columns('networks', 'dhcpserver', 'nameservers')],
  'noderes-servers': ['xcat', ['tables-address'], columns('noderes', 'xcatmaster', 'tftpserver', 'nfsserver')],
  'services-stopped': ['services', ['services-running'], former.onPassiveNode],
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
    return { ...findingOf(() => judge(facts, successor.judge), facts), id, group, replacedBy };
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
