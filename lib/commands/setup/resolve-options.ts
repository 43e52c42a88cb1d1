import { Refusal } from '../../changes/runner/refusal';
import { parseFileSystem, resolveDeviceTag } from '../../cluster/configuration/storage';
import { registeredExtraVips } from '../../cluster/state/colocated';
import { registeredParameters } from '../../cluster/state/group';
import { type Finding, problem } from '../../findings/finding';
import { shortNameOfAddress } from '../../host/names/name-service';
import { changeAddressAdvice, removeFirstAdvice } from '../../inspection/rules/node-mismatches';
import { Journal } from '../../journal/journal';
import type { OptionName, Options, ResolvedOptions, SetupOptions } from '../../options';
import { queryCib } from '../../pacemaker/access';
import { virtualAddressesHere } from '../../resources/vip/state';
import { latestNodeList } from '../../xcat/records/management-hosts';
import type { NodeRecord } from '../../xcat/records/node-record';
import { optionKey, optionRowsHaving } from './read-options';

// The options in the nodes' records: what a node stores, what a later one inherits, and what must agree.

const newDiskAdvice = 'to move the data to another disk, give --device on the command line of the active node';

type Values = { readonly [Name in OptionName]?: unknown };

/** Picks the `recorded` options from a record or a context. */
export function recordedOptions<T extends Values>(
  source: T,
): Pick<T, keyof T & Exclude<keyof ResolvedOptions, 'filesystem'>> {
  return Object.fromEntries(optionRowsHaving('recorded').map(([name]) => [name, source[name]])) as T;
}

/**
 * Fills in the options that were not given from the records of earlier nodes, or else with their defaults. `hosts` is the text of
 * /etc/hosts. @throws Error if the virtual address has no name.
 */
export function resolveOptions(given: SetupOptions, records: readonly NodeRecord[], hosts = ''): ResolvedOptions {
  const first = records[0];
  const inherited: Values = first ?? {};
  const resolved: Options = Object.fromEntries(
    optionRowsHaving('recorded').map(([name, row]) => [name, given[name] ?? inherited[name] ?? row.default]),
  );
  const mounted = first?.filesystem && resolveDeviceTag(first.filesystem);
  return {
    ...(resolved as ResolvedOptions),
    hostname: resolved.hostname ?? nameFromHosts(given.ip, hosts),
    nodes: given.nodes ?? latestNodeList(records),
    // --device registers the storage resource and --after names an existing one, so giving either overrides the other's recorded value.
    after: given.device ? given.after : resolved.after,
    filesystem: parseFileSystem(given) ?? (given.after === undefined ? mounted : undefined),
  };
}

/**
 * Adds the present address and name to the options if --change-address asks for others, or an interrupted run did. @throws Refusal;
 * Failure as queryCib.
 */
export async function addFormerAddress(options: SetupOptions): Promise<SetupOptions> {
  if (!options.changeAddress) return options;
  const journal = Journal.read();
  if (journal?.unfinished) return { ...options, former: journal.options.former };
  const cib = await queryCib();
  const { ip, hostname = ip && shortNameOfAddress(ip) } = registeredParameters(cib)?.['xcat-vip'] ?? {};
  if (!ip || !hostname)
    throw new Refusal([`--change-address needs a registered management node: ${removeFirstAdvice}`]);
  const isSame = options.ip === ip && (options.hostname ?? hostname) === hostname;
  if (isSame) return options;
  const further = registeredExtraVips(cib).find((one) => one.ip === options.ip);
  const held = virtualAddressesHere().find((one) => one.ip === ip);
  const kept = further && held && { nic: held.nic, prefix: held.prefix, nameOfNew: further.hostname };
  return { ...options, hostname: options.hostname ?? hostname, former: { ip, hostname, ...(kept && { kept }) } };
}

function nameFromHosts(ip: string, hosts: string): string {
  const name = shortNameOfAddress(ip, hosts);
  if (name) return name;
  throw new Error(`${ip} has no host name: give one with --hostname, or add a line for it to /etc/hosts`);
}

/** Returns a problem for each option that must agree, and differs from another node's. */
export function optionMismatches(resolved: ResolvedOptions, records: readonly NodeRecord[]): Finding[] {
  return optionRowsHaving('mustAgree').flatMap(([name, row]) => {
    const textIn = (source: Compared) => String(comparedValues(source)[name] ?? row.default ?? 'not given');
    const here = textIn(resolved);
    const other = records.find((record) => textIn(record) !== here);
    if (!other) return [];
    const both = `${here} here and was ${textIn(other)} on ${other.node}`;
    const isOtherDisk =
      name === 'device' && other.filesystem && other.filesystem.device !== resolved.filesystem?.device;
    const ofRest = isOtherDisk ? newDiskAdvice : removeFirstAdvice;
    const advice = name === 'ip' || name === 'hostname' ? changeAddressAdvice : ofRest;
    return [problem(`--${optionKey(name)} is ${both}`, `give the same on all nodes; ${advice}`)];
  });
}

type Compared = Values & Pick<NodeRecord, 'filesystem'>;

/** Adds --device, which a record has in another form. */
function comparedValues({ filesystem, ...values }: Compared): Values {
  const device = filesystem && [resolveDeviceTag(filesystem).device, filesystem.type, filesystem.options ?? ''];
  return { ...values, device: device?.join(' ').trim() };
}
