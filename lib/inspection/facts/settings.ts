import { parametersFor, type ResourceDefinition, shareddata, vip } from '../../cluster/configuration/resources';
import { registeredExtraVips } from '../../cluster/state/colocated';
import { registeredParameters } from '../../cluster/state/group';
import { trimSlash } from '../../host/files/paths';
import { splitAlias } from '../../host/network/interfaces';
import { prefixLength } from '../../host/network/ip-address';
import { parseVirtualAddress, type VirtualAddress } from '../../host/network/virtual-address';
import type { AttachMode, SharedPath } from '../../host/storage/shared-path';
import { Journal } from '../../journal/journal';
import { tryCall } from '../../ocf/failure';
import { parseBoolean, wordsOf } from '../../ocf/parameters';
import { exemptFromMasking } from '../../ocf/secrets';
import type { SetupOptions } from '../../options';
import type { Cib } from '../../pacemaker/cib';
import { attachedPaths } from '../../xcat/attached-data';
import { configuredSharedPaths, type DatabaseEngine, standardPaths } from '../../xcat/layout';

/** What the management node is set up with, defaults filled in. */
export interface Settings {
  readonly directory: string;
  readonly ip: string;
  readonly prefix: number | undefined;
  readonly nic: string | undefined;
  readonly hostname: string | undefined;
  /** The virtual addresses besides `ip`. */
  readonly extraVips: readonly VirtualAddress[];
  readonly database: DatabaseEngine;
  readonly attach: AttachMode;
  readonly attachments: readonly SharedPath[];
  readonly setHostname: boolean;
  readonly setNameserver: boolean;
}

/** All virtual addresses, the main one first. */
export function allVirtualAddresses(settings: Settings): readonly [VirtualAddress, ...VirtualAddress[]] {
  return [settings, ...settings.extraVips];
}

/** The settings of the registered group, which an administrator may have changed, or else those of this node's set-up. */
export function configuredSettings(cib: Cib | undefined): Settings | undefined {
  const registered = cib && registeredParameters(cib);
  // An administrator may have deleted the resource that has the address or the directory.
  if (cib && registered?.[vip.name] && registered[shareddata.name])
    return { ...settingsOf(registered), extraVips: registeredExtraVips(cib) };
  // An unreadable journal is reported by the check setup-finished.
  return tryCall(() => {
    const options = Journal.read()?.options;
    return options && requestedSettings(options);
  });
}

export function requestedSettings(request: SetupOptions): Settings {
  const settings = settingsOf(
    parametersFor({ ...request, shareList: request.shares?.join(','), attach: request.attach ?? 'bind' }),
  );
  return { ...settings, extraVips: (request.extraVips ?? []).map(parseVirtualAddress) };
}

/** Derives the settings from the parameters of the resources. */
function settingsOf(parameters: ReturnType<typeof parametersFor>): Omit<Settings, 'extraVips'> {
  const valueAt = (resource: ResourceDefinition, name: string) =>
    parameters[resource.name]?.[name] ?? resource.parameters[name]?.default;
  const directory = trimSlash(valueAt(shareddata, 'directory') ?? '');
  const database = valueAt(shareddata, 'database') as DatabaseEngine;
  const links = valueAt(shareddata, 'links');
  const nic = valueAt(vip, 'nic');
  const netmask = valueAt(vip, 'cidr_netmask');
  const standing = attachedPaths();
  return {
    directory,
    ip: valueAt(vip, 'ip') ?? '',
    prefix: netmask === undefined ? undefined : prefixLength(netmask),
    nic: nic === undefined ? undefined : splitAlias(nic).nic,
    hostname: exemptFromMasking(valueAt(vip, 'hostname')),
    database,
    attach: valueAt(shareddata, 'attach') === 'bind' ? 'bind' : 'symlink',
    // Prefer current attachments, which record the file system that they were made from.
    attachments: configuredSharedPaths(
      directory,
      links === undefined ? standardPaths(database) : [...new Set(wordsOf(links))],
      wordsOf(valueAt(shareddata, 'shares')),
    ).map((one) => standing.find((other) => other.path === one.path && other.source === one.source) ?? one),
    setHostname: parseBoolean(valueAt(vip, 'set_hostname') ?? '') ?? true,
    setNameserver: parseBoolean(valueAt(vip, 'set_nameserver') ?? '') ?? true,
  };
}

/**
 * `active`: this node is the management node. `passive`: it is set up, and is not the management node. `plain`: it was never set up.
 */
export type NodeSetupState = 'active' | 'passive' | 'plain';
