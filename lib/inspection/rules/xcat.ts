import {
  countedList,
  type Finding,
  itemList,
  listText,
  mergeFindings,
  ok,
  problem,
  shortListText,
  unknown,
  warning,
} from '../../findings/finding';
import { crmMonCommand, reasonsPage, remedy } from '../../findings/remedy';
import { withoutDomain } from '../../host/names/hosts-file';
import { isIPv4 } from '../../host/network/ip-address';
import { redact } from '../../ocf/secrets';
import { parseEngine } from '../../xcat/cfgloc';
import { isKnownBootMethod } from '../../xcat/loaders';
import { nodeRange } from '../../xcat/node-range';
import { recordedHosts } from '../../xcat/records/management-hosts';
import { bootFilesText } from '../../xcat/references/boot-files';
import { commandText } from '../../xcat/references/change';
import { attributeFixes, manualFixLines } from '../../xcat/references/corrections';
import { enabledRows, siteValue } from '../../xcat/references/rows';
import { oneHostAdvice, oneHostWarnings } from '../../xcat/references/single-host-settings';
import { type AttributeChange, untrustedNames } from '../../xcat/tables';
import { type Check, check, takeoverCheck } from '../check';
import { valueIfKnown, valueOrSkip } from '../fact';
import type { TableFacts } from '../facts/xcat';
import { settingsOrSkip, skipIfPassive, skipWithoutTables } from '../preconditions';
import type { Facts } from '../queries';
import { obstaclesForCheck } from './takeover-obstacles';
import { type FailedRequest, failedRequests, isXcatdFaultReported } from './xcatd-fault';

/** A finding names only this many rows, since a table may have thousands. */
const shownRows = 5;

const setUpAgain = 'run xcatha-setup on this node again: it corrects tables and boot files without nodeset';

const requestAdvice = remedy`see xcat-services in ${reasonsPage}; see what the cluster does: ${crmMonCommand}`;

/** Checks of xCAT itself, and of the attributes that must name the virtual address. */
export const xcatChecks: readonly Check[] = [
  takeoverCheck('xcat-installed', 'xCAT is installed and configured', ({ missingOfXcat, versions }) => {
    const [missing] = missingOfXcat;
    if (missing) return { ...missing, remedy: [missing.remedy ?? [], 'use the version that the other node has'] };
    return ok('known' in versions ? `version ${versions.known.xcatVersion}` : versions.why);
  }),
  check('xcatd-answers', 'xcatd answers, on the right database', (facts) => {
    skipIfPassive(facts);
    if (!('known' in facts.xcatd)) return referToMonitor(problem(facts.xcatd.why, requestAdvice), facts.xcatd, facts);
    const { engine, host } = facts.xcatd.known;
    const { database } = settingsOrSkip(facts);
    if (parseEngine(engine) === database)
      return mergeFindings(
        ok(`${engine}${host ? ` at ${host}` : ''}`),
        otherRequestFinding(facts),
        flowControlFinding(facts),
      );
    return problem(
      `xcatd works on ${engine}, the group says ${database}`,
      'check /etc/xcat/cfgloc: this is not the right data',
    );
  }),
  check('tables-address', "xCAT's tables name the virtual address, not the address of a single node", (facts) =>
    mergeFindings(attributesFinding(facts), uncorrectableFinding(facts), oneHostFinding(facts)),
  ),
  check('boot-files', 'no boot or installation file names a single host', (facts) => {
    skipWithoutTables(facts);
    const files = valueOrSkip(facts.bootFiles);
    const tables = valueOrSkip(facts.tables);
    const found =
      files.length === 0
        ? ok('none does')
        : warning(`after a failover, nodes cannot boot from ${bootFilesText(files, tables)}`, setUpAgain);
    return mergeFindings(found, unknownMethodsFinding(tables));
  }),
  check('dead-addresses', 'no table or file names a former address of the management node', (facts) => {
    skipWithoutTables(facts);
    const findings = valueOrSkip(facts.deadAddresses).map(({ ip, namedBy, isUnprobed }) =>
      warning(
        itemList(
          `${isUnprobed ? 'the management node no longer' : 'no host'} has ${ip}, which is named by`,
          namedBy,
          ' ',
        ),
        remedy`add it with ${{ command: `xcatha-setup --extra-vip ${ip},INTERFACE` }}; to replace it everywhere then: ${{ command: `xcatha-setup retire --extra-vip ${ip}` }}`,
      ),
    );
    return mergeFindings(ok('none does'), ...findings);
  }),
  check('site-domain', 'site.domain is set', (facts) => {
    const domain = siteValue(tablesOrSkip(facts), 'domain');
    if (domain) return ok(domain);
    return warning(
      'site.domain is not set',
      remedy`without it xCAT provides no DNS, and named is not managed: ${{ command: 'chdef -t site domain=DOMAIN' }}`,
    );
  }),
  check('policy-trust', 'both nodes and the management node are trusted', (facts) => {
    const { hostname } = settingsOrSkip(facts);
    const names = [
      ...recordedHosts(valueIfKnown(facts.cluster)?.clusterNodes ?? [], valueIfKnown(facts.storage)?.records ?? []),
      ...(hostname ? [withoutDomain(hostname)] : []),
    ];
    const missing = untrustedNames(tablesOrSkip(facts).policy, names);
    if (missing.length === 0) return ok(names.join(', '));
    return warning(
      `no policy rule trusts ${listText(missing)}`,
      'run xcatha-setup on this node again: it adds the rules',
    );
  }),
];

/** Checks the attributes that must name a virtual address. */
function attributesFinding(facts: Facts): Finding {
  const { ip } = settingsOrSkip(facts);
  const wrong = attributeFixes(tablesOrSkip(facts), valueOrSkip(facts.addressing));
  if (wrong.length === 0) return ok(`${ip}, where xCAT needs it`);
  const isNeeded = ({ table, attribute }: AttributeChange) =>
    table === 'site' || (table === 'networks' && attribute === 'tftpserver');
  const byHand =
    wrong.length > shownRows ? '' : ['for the tables alone:', ...wrong.map((one) => ({ command: commandText(one) }))];
  const evidence = countedList('attributes name a single host, or none', wrong.map(wrongText));
  return (wrong.some(isNeeded) ? problem : warning)(evidence, [setUpAgain, byHand]);
}

/** xcatd may answer one request and not the next, as when a single table is locked. */
function otherRequestFinding(facts: Facts): Finding | undefined {
  const [request] = failedRequests(facts);
  if (!request) return undefined;
  return referToMonitor(
    unknown(`xcatd has answered only some requests: ${request.why}`, requestAdvice),
    request,
    facts,
  );
}

/** The monitor looks for the cause of a failed request, so its report is the one to read. */
function referToMonitor(finding: Finding, { failure }: FailedRequest, facts: Facts): Finding {
  if (!isXcatdFaultReported(facts, failure)) return finding;
  const showsOnlyWorseFault = obstaclesForCheck('group-degraded', facts).length > 0;
  return showsOnlyWorseFault ? finding : { ...finding, sameAs: 'group-degraded' };
}

function flowControlFinding(facts: Facts): Finding | undefined {
  const addresses = valueIfKnown(facts.misanswered) ?? [];
  if (addresses.length === 0) return undefined;
  return warning(
    `xcatd answers flow control requests to ${listText(addresses)} from another address, so booting nodes hang`,
    'an nftables rule is missing, which the next start of the address adds: install nftables on both nodes, and move the management node',
  );
}

function uncorrectableFinding(facts: Facts): Finding | undefined {
  const found = manualFixLines(tablesOrSkip(facts), valueOrSkip(facts.addressing));
  if (found.length === 0) return undefined;
  return warning(
    `${shortListText(found, shownRows)}, in a network without a virtual address`,
    'add one: run xcatha-setup on this node again, with --extra-vip',
  );
}

function oneHostFinding(facts: Facts): Finding | undefined {
  const placement = valueIfKnown(facts.placement);
  if (!placement) return undefined;
  const found = oneHostWarnings(tablesOrSkip(facts), placement, valueOrSkip(facts.addressing).resolved);
  return found.length === 0 ? undefined : warning(countedList('settings name a single host', found), oneHostAdvice);
}

/** Returns xCAT's tables. @throws NotApplicable unless this node is active; Error if xcatd did not return them. */
function tablesOrSkip(facts: Facts): TableFacts {
  skipIfPassive(facts);
  return valueOrSkip(facts.tables);
}

function wrongText({ table, object, attribute, found, wanted }: AttributeChange): string {
  const where = table === 'site' ? 'site' : `${table} ${object}`;
  const kind = attribute === 'master' && !isIPv4(found) ? ', which is not an IPv4 address' : '';
  const why = attribute === 'conserver' ? " (with goconserver, rcons asks for root's password)" : '';
  return `${where}: ${attribute} is ${redact(found) || 'empty'}${kind}, expected ${redact(wanted) || 'empty'}${why}`;
}

function unknownMethodsFinding(tables: TableFacts): Finding | undefined {
  const rows = enabledRows(tables, 'noderes').filter(({ netboot = '' }) => !isKnownBootMethod(netboot));
  if (rows.length === 0) return undefined;
  const methods = [...Map.groupBy(rows, ({ netboot }) => netboot)].map(
    ([method, same]) => `${method} (${nodeRange(same.map(({ node = '' }) => node))})`,
  );
  return warning(
    itemList('xcatha does not know these values of noderes.netboot, and may overlook their boot files', methods),
    'correct a mistyped value; for a new boot method, upgrade xcatha, and until then run nodeset for those nodes after a restore or a change of the address',
  );
}
