import { isDeepStrictEqual } from 'node:util';
import { listText, warning } from '../../../findings/finding';
import { remedy } from '../../../findings/remedy';
import { withoutDomain } from '../../../host/names/hosts-file';
import type { SavedTable, SavedTables } from '../../../resources/database/tables/table-store';
import { isRowEnabled, type Row } from '../../../xcat/client';
import { mainAddressReplacements } from '../../../xcat/references/addressing';
import type { ServerReplacements } from '../../../xcat/references/replace-servers';
import { attributesToReplace, cellOf, interfaceHostFixes, siteValue } from '../../../xcat/references/rows';
import { serverTables } from '../../../xcat/references/schema';
import { missingTrustRules, untrustedNames } from '../../../xcat/tables';
import type { PairDescription } from '../running-pair';
import { endedDiscoveryWarning, isRunningDiscovery } from '../undiscovered-nodes';
import { readdressOwnNodes, withholdTakenAddresses } from './node-addresses';
import { extraVipsOnlyOf, mainAddress, retiredServers } from './pair-addresses';
import { type CorrectedTables, readRows, replaceRows, restoredTable, tableIn, toRow, withRows } from './rows';

// The pair may have changed its address or a host since the backup. The rows are corrected while they are read, so that xCAT never sees
// those that would not fit.

/** The site attributes that name the hosts' interfaces. */
const interfaceKeys = ['dhcpinterfaces', 'dnsinterfaces'];

/** Adapts the named tables of a backup, which was made of the pair `then`, to the pair as it is `now`. Throws if one cannot be read. */
export async function correctTables(
  names: readonly string[],
  saved: SavedTables,
  present: SavedTables,
  then: PairDescription,
  now: PairDescription,
): Promise<CorrectedTables> {
  const byName = new Map(saved.byName);
  const restored: CorrectedTables = { ...saved, byName, corrections: [], warnings: [], withheldNodes: new Set() };
  if (names.includes('notification')) await keepMonitoringHandler(restored, present);
  if (names.includes('site')) await keepDiscoveryState(restored, present);
  const hasSameHosts = isDeepStrictEqual(hostsOf(then), hostsOf(now));
  if (hasSameHosts && isDeepStrictEqual(virtualAddressesOf(then), virtualAddressesOf(now))) return restored;

  const domain = siteValue({ site: await readRows(saved, 'site') }, 'domain');
  const exchange = mainAddressReplacements(mainAddress(then), mainAddress(now), domain);
  if (exchange.size > 0) {
    for (const [name, table] of saved.byName)
      if (serverTables.includes(name)) byName.set(name, withReplacedServers(name, table, exchange));
    restored.corrections.push(
      `replace ${listText([...exchange.keys()])} with ${mainAddress(now).ip} wherever it is a server`,
    );
  }

  const retired = extraVipsOnlyOf(then, now).flatMap((text) => [...retiredServers(text, now, domain)]);
  if (names.includes('site')) {
    await replaceInterfaceHosts(restored, new Map([...exchange, ...retired]));
    if (!hasSameHosts) await keepInterfaces(restored, present);
  }
  if (names.includes('policy')) await keepTrustRules(restored, present, now);
  await readdressOwnNodes(restored, names, present, then, now);
  await withholdTakenAddresses(restored, present, then, now);
  return restored;
}

/** xcatd adds this row when it starts, and deletes it when it stops. So the backup may lack it. */
async function keepMonitoringHandler(restored: CorrectedTables, present: SavedTables): Promise<void> {
  const isHandler = ({ filename }: Row): boolean => filename === 'montbhandler.pm';
  const rows = await readRows(present, 'notification', isHandler);
  if (rows.length === 0 || (await readRows(restored, 'notification', isHandler)).length > 0) return;
  restored.byName.set('notification', withRows(restoredTable('notification', present, restored), rows));
}

/** A discovery is neither resumed nor ended. */
async function keepDiscoveryState(restored: CorrectedTables, present: SavedTables): Promise<void> {
  const running = await readRows(present, 'site', isRunningDiscovery);
  const saved = await readRows(restored, 'site', isRunningDiscovery);
  if (running.length === 0 && saved.length > 0) restored.warnings.push(endedDiscoveryWarning);
  restored.byName.set('site', withRows(tableIn(restored, 'site'), running, isRunningDiscovery));
}

function hostsOf({ records }: PairDescription): unknown {
  return Object.fromEntries(records.map(({ node, nic, addresses }) => [node, { nic, addresses }]));
}

function virtualAddressesOf(pair: PairDescription): unknown {
  return [mainAddress(pair), ...(pair.options.extraVips ?? [])];
}

/** Corrects entries such as `10.0.0.100|eth0`, as --change-address and `retire` do. */
async function replaceInterfaceHosts(restored: CorrectedTables, exchange: ServerReplacements): Promise<void> {
  const site = await readRows(restored, 'site');
  for (const { attribute, wanted } of interfaceHostFixes({ site }, exchange)) {
    replaceRows(restored, 'site', 'key', [{ ...site.find(({ key }) => key === attribute), value: wanted }]);
    restored.corrections.push(`set site.${attribute} to ${wanted}`);
  }
}

/** Only the present values can have the interfaces of a new host. */
async function keepInterfaces(restored: CorrectedTables, present: SavedTables): Promise<void> {
  for (const key of interfaceKeys) {
    const isSet = (row: Row): boolean => row.key === key && Boolean(row.value) && isRowEnabled(row);
    const [saved] = await readRows(restored, 'site', isSet);
    const [kept] = await readRows(present, 'site', isSet);
    if (kept && kept.value !== saved?.value) {
      replaceRows(restored, 'site', 'key', [kept]);
      restored.corrections.push(
        `keep site.${key}, because a host has changed; the backup has ${saved?.value ?? 'none'}`,
      );
    } else if (saved && !kept) {
      const evidence = `site.${key} is restored from before a host changed, and may lack its interfaces`;
      restored.warnings.push(warning(evidence, remedy`afterwards, add them: ${{ command: 'xcatha-setup' }}`));
    }
  }
}

/** Keeps the pair's own trusted rules, with their restrictions and in their place. Those of users go back like any other row. */
async function keepTrustRules(restored: CorrectedTables, present: SavedTables, now: PairDescription): Promise<void> {
  const names = [...now.records.map(({ node }) => node), withoutDomain(now.options.hostname ?? '')].filter(Boolean);
  const saved = await readRows(restored, 'policy');
  // A host's rule may have its host name instead of its name in the cluster. The set-up gives its rules a priority between 1 and 2.
  const isOwn = ({ name = '', priority = '' }: Row): boolean => names.includes(name) || priority.startsWith('1.');
  const isLacking = ({ name = '' }: Row): boolean => untrustedNames(saved.filter(isRowEnabled), [name]).length > 0;
  const trusted = await readRows(present, 'policy', (row) => row.rule === 'trusted' && isRowEnabled(row));

  const added: Row[] = [];
  for (const row of trusted.filter(isOwn).filter(isLacking))
    added.push({ ...row, priority: freePriorityFrom(row.priority ?? '', [...saved, ...added]) });
  added.push(...missingTrustRules([...saved, ...added], names).map((rule) => ({ ...rule, rule: 'trusted' })));
  restored.byName.set('policy', withRows(tableIn(restored, 'policy'), added));
  restored.corrections.push(...added.map(({ name }) => `keep a policy rule that trusts ${name}`));
}

/** Returns the priority itself, or one just after it if a rule has that. */
function freePriorityFrom(priority: string, policy: readonly Row[]): string {
  if (!policy.some((row) => row.priority === priority)) return priority;
  return freePriorityFrom(priority.includes('.') ? `${priority}1` : `${priority}.1`, policy);
}

function withReplacedServers(name: string, table: SavedTable, exchange: ServerReplacements): SavedTable {
  const { columns } = table;
  return {
    columns,
    async *rows() {
      for await (const values of table.rows()) {
        const corrected = [...values];
        for (const change of attributesToReplace({ [name]: [toRow(columns, values)] }, exchange)) {
          const [, column] = cellOf(change);
          corrected[columns.indexOf(column)] = change.wanted;
        }
        yield corrected;
      }
    },
  };
}
