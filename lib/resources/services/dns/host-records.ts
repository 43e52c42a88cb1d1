import type { ConfigFiles } from '../../../host/files/config-files';
import { firstLabel } from '../../../host/names/hosts-file';
import { isSilent, run } from '../../../host/programs/run';
import type { Deadline } from '../../../ocf/deadline';
import type { ServerReplacements } from '../../../xcat/references/replace-servers';
import { parseZones, stockZones, workingDirectory, type Zone } from './named-conf';
import { type DnsRecord, parseDnsRecords } from './vip-records';

// The site's DNS records that point to a single host. They are reported, not changed: only the site knows what they stand for.

const addressTypes = ['A', 'AAAA'];
/** The types whose data ends with the name of a server. */
const serverTypes = ['CNAME', 'MX', 'NS', 'SRV'];

/**
 * Finds such records in the primary zones of a configuration. BIND reads each zone, with its journal and includes. `unread` has the zones
 * that it could not read, or not before the deadline.
 */
export async function findRecordsToHosts(
  configuration: ConfigFiles,
  hosts: ServerReplacements,
  deadline: Deadline,
): Promise<{ readonly records: string[]; readonly unread: string[] }> {
  const options = ['-q', '-j', '-i', 'none', '-k', 'ignore', '-w', workingDirectory(configuration), '-D', '-o', '-'];
  const zones = parseZones(configuration).filter(({ name, isPrimary }) => isPrimary && !stockZones.test(name));
  const records: DnsRecord[][] = [];
  const unread: string[] = [];
  for (const { name, file } of zones) {
    if (file === undefined) continue;
    const dump = deadline.passed() ? undefined : await run('named-checkzone', [...options, name, file], { deadline });
    if (dump?.code === 0 && !isSilent(dump)) records.push(parseDnsRecords(dump.stdout));
    else unread.push(name);
  }
  return { records: recordsPointingToHosts(records.flat(), zones, hosts), unread };
}

/** Leaves out the hosts' own names, and the name servers of xCAT's dynamic zones, which follow the management node. */
export function recordsPointingToHosts(
  records: readonly DnsRecord[],
  zones: readonly Pick<Zone, 'name' | 'updateKeys'>[],
  hosts: ServerReplacements,
): string[] {
  const addresses = records.filter(({ type, data }) => addressTypes.includes(type) && hosts.has(data));
  const names = new Set(addresses.map(({ name }) => name));
  const isHost = (name: string) => names.has(name) || hosts.has(name.replace(/\.$/, ''));
  const dynamic = zones.flatMap(({ name, updateKeys }) => (updateKeys.length > 0 ? name : []));
  const isCorrected = ({ name, type, data }: DnsRecord) =>
    type === 'NS' && dynamic.includes(name) && hosts.has(firstLabel(data));
  const servers = records.filter(
    (record) => serverTypes.includes(record.type) && isHost(record.data.replace(/.*\s/, '')) && !isCorrected(record),
  );
  const hostRecords = [...addresses, ...servers].filter(
    ({ name }) => !hosts.has(firstLabel(name)) || zones.some((zone) => zone.name === name),
  );
  return [...new Set(hostRecords.map(({ name, type, data }) => `${name} ${type} ${data}`))];
}
