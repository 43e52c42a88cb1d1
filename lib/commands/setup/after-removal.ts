import type { RemovalContext } from '../../changes/runner/step';
import { type Finding, itemList, warning } from '../../findings/finding';
import { shellWord } from '../../host/programs/shell-word';
import { findJobFiles } from '../../inspection/facts/config-search';
import { Deadline } from '../../ocf/deadline';
import { certificateFacts } from '../../xcat/certificates';
import { readTable } from '../../xcat/client';
import { untrustedNames } from '../../xcat/tables';
import { bootAddressWarning } from './kept-address/boot-advice';

/** The job is two words, which echo joins, so that the command can be printed on short lines. */
const dumpJob = `echo '0 3 * * * root umask 077 && . /etc/profile.d/xcat.sh &&' 'dumpxCATdb -p /var/backups/xcat-tables' >/etc/cron.d/xcat-single-host`;

/** Warns of what was made for the pair, and that only the administrator can change for a single host. */
export async function manualCleanupWarnings(context: RemovalContext): Promise<Finding[]> {
  const { takesData, others, manifest, directory, kept } = context;
  const jobs = findJobFiles((text) => /^[^#\n]*(\bxcatha-setup\b.*\s(backup|check|status)\b|--is-active)/m.test(text));
  const advice = `delete those jobs${takesData ? ', or take xcatha-failover --is-active out of those that you still need' : ''}`;
  const ofJobs = jobs.length > 0 ? [warning(itemList('files with jobs that work only on a pair', jobs), advice)] : [];
  if (!takesData) return ofJobs;
  const certificates = await certificateFacts(manifest && directory, Deadline.in(30_000)).catch(() => []);
  const server = certificates.find(({ file }) => file.endsWith('/server-cert.pem'));
  // xcatd presents that certificate to service nodes, which must go on trusting it.
  const trustAdvice = (node: string) => {
    if (!server) return "keep that rule if xcatd's certificate has this name: the certificate could not be read";
    if (node === server.names[0]) return "keep that rule, because xcatd's certificate has this name";
    return ['delete the rule afterwards', { command: `chtab -d ${shellWord(`name=${node},rule=trusted`)} policy` }];
  };
  const dump = ["back up this host's files yourself, and xCAT's tables with this job", { command: dumpJob }];
  return [
    ...ofJobs,
    warning('xcatha-setup backup works only on a pair, so the site will have no backup', dump),
    ...(await trustedAmong(others)).map((node) =>
      warning(`xCAT's policy table still trusts ${node}`, trustAdvice(node)),
    ),
    ...(kept ? [await bootAddressWarning(kept, Deadline.in(30_000))] : []),
  ];
}

/** Those of the nodes that have a policy rule, or all of them if xcatd does not answer. */
async function trustedAmong(nodes: readonly string[]): Promise<string[]> {
  const policy = await readTable('policy', Deadline.in(30_000)).catch(() => undefined);
  const untrusted = policy ? untrustedNames(policy, nodes) : [];
  return nodes.filter((node) => !untrusted.includes(node));
}
