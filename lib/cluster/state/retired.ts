import { isBelow, trimSlash } from '../../host/files/paths';
import type { VirtualAddress } from '../../host/network/virtual-address';
import { shellWord } from '../../host/programs/shell-word';
import { wordsOf } from '../../ocf/parameters';
import { type Cib, clusterNodes } from '../../pacemaker/cib';
import type { SiteUnit } from '../configuration/colocated';
import { shareddata } from '../configuration/resources';
import { propertySets, readPropertySet } from '../property-set';
import { registeredExtraVips, registeredUnits } from './colocated';
import { registeredParameters } from './group';

/** What `xcatha-setup retire` takes out of the pair. */
export interface RetiredItems {
  readonly shares: readonly string[];
  /** Names without `.service`. */
  readonly units: readonly string[];
  readonly extraVips: readonly string[];
}

export function registeredShares(cib: Cib): string[] {
  return wordsOf(registeredParameters(cib)?.[shareddata.name]?.shares).map(trimSlash);
}

/** The retired items that the cluster still has. Units and addresses come with the ids of their resources. */
export interface RegisteredItems {
  readonly shares: readonly string[];
  readonly units: readonly (SiteUnit & { readonly id: string })[];
  readonly extraVips: readonly (VirtualAddress & { readonly id: string })[];
}

export function retiredButRegistered({ shares, units, extraVips }: RetiredItems, cib: Cib): RegisteredItems {
  return {
    shares: registeredShares(cib).filter((path) => shares.includes(path)),
    units: registeredUnits(cib).filter(({ name }) => units.includes(name)),
    extraVips: registeredExtraVips(cib).filter(({ ip }) => extraVips.includes(ip)),
  };
}

export function isAnyItemRegistered(retired: RetiredItems, cib: Cib): boolean {
  return Object.values(retiredButRegistered(retired, cib)).flat().length > 0;
}

/** By node: the retired shares of which it still has its old local content. A path that is shared again does not count. */
export function staleSharesByNode(cib: Cib): Record<string, string[]> {
  const listed = readPropertySet(cib, propertySets.retiredShares) ?? {};
  const entries = clusterNodes(cib).map(
    (node) => [node, wordsOf(listed[node]).filter((path) => !isBelow(path, registeredShares(cib)))] as const,
  );
  return Object.fromEntries(entries.filter(([, paths]) => paths.length > 0));
}

export function retireCommand({ shares = [], units = [], extraVips = [] }: Partial<RetiredItems>): string {
  const words = (flag: string, values: readonly string[]) =>
    values.map((value) => ` ${flag} ${shellWord(value)}`).join('');
  return `xcatha-setup retire${words('--share', shares)}${words('--unit', units)}${words('--extra-vip', extraVips)}`;
}
