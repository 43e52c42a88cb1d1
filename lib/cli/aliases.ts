import * as former from '../check/former-checks';
import { checkNamed, type Result, resultOf } from '../check/inspect';
import { known } from '../site/fact';
import { requiredTools, usefulTools } from '../site/facts/tools';
import type { StepId } from '../site/journal';
import { authorityVerdict } from '../site/rules/certificates';
import { keptOffVerdict } from '../site/rules/group';
import { databaseToolVerdict, toolVerdict } from '../site/rules/host';
import { joinedVerdict, setsVerdict, versionVerdict } from '../site/rules/nodes';
import { attributesVerdict, siteVerdict } from '../site/rules/xcat';
import type { Look } from '../site/site';

type CheckAlias = readonly [group: string, replacedBy: readonly [string, ...string[]], judge: former.FormerCheck];
type StepAlias = readonly [replacedBy: StepId, title: string];

/**
 * Every id that a release has published and that has been replaced since. Scripts still find it in --json, with the key `replacedBy`; it
 * is in no text output and has no part in an exit code. Entries are never removed.
 */
const aliases: { checks: Record<string, CheckAlias>; steps: Record<string, StepAlias> } = {
  checks: {
    'tools-required': ['host', ['tools-installed'], ({ tools }) => toolVerdict(known(tools), requiredTools, true)],
    'tools-useful': ['host', ['tools-installed'], ({ tools }) => toolVerdict(known(tools), usefulTools, false)],
    'tools-database': ['host', ['tools-installed'], databaseToolVerdict],
    'cluster-quorum': ['cluster', ['cluster-in-charge'], former.quorum],
    'cluster-standby': ['cluster', ['cluster-nodes'], former.standby],
    'cluster-maintenance': ['cluster', ['cluster-in-charge', 'cluster-nodes'], former.maintenance],
    'fencing-running': ['fencing', ['fencing-failures'], former.fencingDevices],
    'fencing-history': ['fencing', ['fencing-failures'], former.fencingHistory],
    'group-kept-off': ['group', ['group-nodes'], keptOffVerdict],
    'group-managed': ['group', ['cluster-in-charge'], former.groupManaged],
    'storage-writable': ['storage', ['storage-access'], former.storageWritable],
    'data-paths': ['data', ['data-set'], former.dataPaths],
    'data-detached': ['data', ['data-attached'], former.onPassiveNode],
    'nodes-joined': ['nodes', ['group-nodes'], joinedVerdict],
    'nodes-set': ['nodes', ['nodes-agree'], setsVerdict],
    'nodes-xcat-version': ['nodes', ['nodes-versions'], (look) => versionVerdict(look, 'xcatVersion')],
    'nodes-distribution': ['nodes', ['nodes-versions'], (look) => versionVerdict(look, 'distribution')],
    'nodes-database-version': ['nodes', ['nodes-versions'], (look) => versionVerdict(look, 'databaseVersion')],
    'vip-absent': ['network', ['vip-held'], former.onPassiveNode],
    'hosts-vip': ['names', ['names-resolution'], former.hostsEntry],
    'cfgloc-engine': ['database', ['database-cfgloc'], former.cfglocEngine],
    'cfgloc-host': ['database', ['database-cfgloc'], former.cfglocHost],
    'site-master': ['xcat', ['tables-address'], (look) => siteVerdict(look, 'master')],
    'site-nameservers': ['xcat', ['tables-address'], (look) => siteVerdict(look, 'nameservers')],
    'site-dhcpinterfaces': ['xcat', ['tables-address'], (look) => siteVerdict(look, 'dhcpinterfaces')],
    'networks-tftpserver': ['xcat', ['tables-address'], columns('networks', 'tftpserver')],
    'networks-servers': ['xcat', ['tables-address'], columns('networks', 'dhcpserver', 'nameservers')],
    'noderes-servers': ['xcat', ['tables-address'], columns('noderes', 'xcatmaster', 'tftpserver', 'nfsserver')],
    'services-stopped': ['services', ['services-running'], former.onPassiveNode],
    'certificates-pair': ['certificates', ['certificates-there'], authorityVerdict],
  },
  steps: {
    hostname: ['vip', 'the virtual host name is set, for the time of the set-up'],
    xcat: ['links', 'xcatd answers, for the time of the set-up'],
  },
};

function columns(table: string, ...names: string[]): former.FormerCheck {
  return (look) => attributesVerdict(look, (wrong) => wrong.table === table && names.includes(wrong.attribute));
}

/** The results of the replaced checks. Never throws for what it finds. */
export function checkAliases(look: Look): (Omit<Result, 'title'> & { readonly replacedBy: readonly string[] })[] {
  return Object.entries(aliases.checks).map(([id, [group, replacedBy, judge]]) => {
    const successor = checkNamed(replacedBy[0]);
    const { state, evidence, advice } = resultOf(
      { id, title: '', judge: () => judge(look, successor.judge) },
      group,
      look,
    );
    return { id, group, state, evidence, advice, replacedBy };
  });
}

/** Steps of the set-up, each followed by the replaced steps whose work it does now. These take no time of their own. */
export function withStepAliases(steps: readonly { readonly id: string }[]): object[] {
  return steps.flatMap((step) => [
    step,
    ...Object.entries(aliases.steps)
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
