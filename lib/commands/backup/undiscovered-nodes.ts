import { type Finding, warning } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import { shellWord } from '../../host/programs/shell-word';
import type { Row } from '../../xcat/client';
import { nodeRange, splitNodeRanges } from '../../xcat/node-range';
import { groupBy } from '../../xcat/references/change';
import { destructiveTest, inheritedValue, type RowSource } from './armed-nodes';
import { columnValues, readable } from './tables/rows';

// A node that was discovered and installed after a backup is discovered again once that is restored. xCAT then runs its chain.chain from
// the beginning, whatever its state is (docs/xcat.md, section 6).

/** A node whose discovery may erase it. */
export interface UndiscoveredNode {
  readonly node: string;
  /** The chain.chain of its own row. Empty if it inherits that of a group. */
  readonly definition: string;
}

/** The chain.chain that disarms it. */
export const harmlessDefinition = 'boot';

/** Only a node with a MAC address and a state has a boot file, which keeps it from discovery. Throws if a table cannot be read. */
export async function findUndiscoveredNodes(source: RowSource): Promise<UndiscoveredNode[]> {
  const read = async (table: string, column: string) => columnValues(await source(table), column);
  const isDestructive = await destructiveTest(source);
  const definitions = await read('chain', 'chain');
  if (![...definitions.values()].some(isDestructive)) return [];

  const states = await read('chain', 'currstate');
  const macs = await read('mac', 'mac');
  return [...(await read('nodelist', 'groups'))].flatMap(([node, groups]) => {
    const isDiscovered = inheritedValue(macs, node, groups) !== '' && inheritedValue(states, node, groups) !== '';
    if (isDiscovered || !isDestructive(inheritedValue(definitions, node, groups))) return [];
    return { node, definition: definitions.get(node) ?? '' };
  });
}

/** Names the nodes whose chain.chain a restore replaces in `place`, with the commands that put it back. */
export function redefineWarnings(undiscovered: readonly UndiscoveredNode[], place: string): Finding[] {
  if (undiscovered.length === 0) return [];
  const namesOf = (some: readonly UndiscoveredNode[]): string[] => some.map(({ node }) => readable(node));
  const commands = [...groupBy(undiscovered, ({ definition }) => readable(definition))].flatMap(([definition, same]) =>
    splitNodeRanges(namesOf(same)).map((range) => ({
      command: `chdef ${shellWord(range)} chain=${definition && shellWord(definition)}`,
    })),
  );
  const nodes = nodeRange(namesOf(undiscovered));
  return [
    warning(
      `the restore sets chain.chain to ${harmlessDefinition} in ${place}, because a discovery may erase these nodes: ${nodes}`,
      remedy`only for nodes that are still to be installed, run afterwards on the active node: ${commands}`,
    ),
  ];
}

/** Whether a row of the site table is that of a running nodediscoverstart, which gives any unknown machine a name and a chain. */
export function isRunningDiscovery({ key }: Row): boolean {
  return key === '__SEQDiscover' || key === '__PCMDiscover';
}

export const endedDiscoveryWarning = warning(
  'the restore does not resume the discovery that was running at the time of the backup, because it may erase nodes',
  'if nodes are still to be discovered, run nodediscoverstart again',
);
