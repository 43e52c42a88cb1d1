import { type Finding, warning } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import { shellWord } from '../../host/programs/shell-word';
import type { Row } from '../../xcat/client';
import { nodeRange, splitNodeRanges } from '../../xcat/node-range';
import { groupBy } from '../../xcat/references/change';
import { columnValues, listItems, readable } from './tables/rows';

// A node is armed if its next network boot may erase it. It may have held data ever since the backup, so a restore disarms it
// (docs/xcat.md, section 6).

/** Any other state counts as destructive. */
export function isHarmlessState(state: string): boolean {
  return /^(boot|reboot|iscsiboot|standby|shell|shutdown|offline|(netboot|statelite)( .*)?)$/.test(state);
}

/** What nodeset is given for a state. The state of an image, such as `install rhels9-x86_64-compute`, does not name it. */
export function nodesetArgument(state: string, image: string | undefined): string {
  if (!/^(install|sysclone|netboot|statelite)\b/.test(state)) return state;
  return image ? `osimage=${image}` : 'osimage';
}

/** A node, and the argument of the nodeset that would arm it again. */
export interface Rearming {
  readonly node: string;
  readonly argument?: string | undefined;
}

/** A node, or a row of the table chain that belongs to none, such as that of a group. Only a node has an argument. */
export interface ArmedNode extends Rearming {
  /** Its currstate and currchain, which may be inherited. */
  readonly state: Row;
  /** Those of the two that disarm it. They are never empty, because xCAT would then begin chain.chain anew. */
  readonly disarmed: Row;
}

export type RowSource = (table: string) => AsyncIterable<Row> | Promise<readonly Row[]>;

/** Returns the test whether a step, or any step of a chain, may erase a node. */
export async function destructiveTest(source: RowSource): Promise<(chain: string) => boolean> {
  const methods = await columnValues(await source('osimage'), 'provmethod', 'imagename');
  const isHarmless = (step: string): boolean =>
    isHarmlessState(step) || isHarmlessState(methods.get(/^osimage=([^:]*)/.exec(step)?.[1] ?? '') ?? '');
  return (chain) => !stepsOf(chain).every(isHarmless);
}

/** A node's own value in a column, or else that of the first of its `groups` that has one. */
export function inheritedValue(column: ReadonlyMap<string, string>, node: string, groups = ''): string {
  return column.get([node, ...listItems(groups)].find((owner) => column.has(owner)) ?? '') ?? '';
}

/** Finds what is armed in a site's tables. Throws if one cannot be read. */
export async function findArmedNodes(source: RowSource): Promise<ArmedNode[]> {
  const read = async (table: string, column: string) => columnValues(await source(table), column);
  const isDestructive = await destructiveTest(source);
  const states = await read('chain', 'currstate');
  const pending = await read('chain', 'currchain');
  const definitions = await read('chain', 'chain');
  if (![states, pending, definitions].some((column) => [...column.values()].some(isDestructive))) return [];

  const groups = await read('nodelist', 'groups');
  const macs = await read('mac', 'mac');
  const images = await read('nodetype', 'provmethod');
  return [...new Set([...groups.keys(), ...states.keys(), ...pending.keys()])].flatMap((node) => {
    const own = (column: ReadonlyMap<string, string>): string => inheritedValue(column, node, groups.get(node));
    const state = { currstate: own(states), currchain: own(pending) };
    const { currstate, currchain } = state;
    // In Genesis, a known node goes on with its definition if it has nothing else to do.
    const beginsAnew = groups.has(node) && own(macs) !== '' && ['', 'boot'].includes(currstate);
    const rest = currchain || (beginsAnew ? own(definitions) : '');
    if (!isDestructive(currstate) && !isDestructive(rest)) return [];

    const disarmed = {
      ...((currstate === '' || isDestructive(currstate)) && { currstate: 'boot' }),
      currchain: 'boot',
    };
    const argument = chainArgument(nodesetArgument(currstate, own(images)), rest);
    const wasSet = groups.has(node) && (currstate !== 'boot' || currchain !== '');
    return { node, state, disarmed, argument: wasSet ? argument : undefined };
  });
}

function stepsOf(chain: string): string[] {
  return chain.split(/[,;]/).filter(Boolean);
}

/** The last step stays in currchain while it runs, and nodeset itself puts boot there after an image. */
function chainArgument(first: string, rest: string): string {
  const isLast = rest === first || (rest === 'boot' && first.startsWith('osimage'));
  return isLast ? first : [first, ...stepsOf(rest)].filter(Boolean).join(',');
}

/** Names the nodes that a restore disarms in `place`, with the commands that arm them again. */
export function rearmWarnings(armed: readonly Rearming[], place: string): Finding[] {
  const named = armed.filter(({ argument }) => argument !== undefined);
  if (named.length === 0) return [];
  const namesOf = (some: readonly Rearming[]): string[] => some.map(({ node }) => readable(node));
  const commands = [...groupBy(named, ({ argument = '' }) => readable(argument))].flatMap(([argument, same]) =>
    splitNodeRanges(namesOf(same)).map((range) => ({ command: `nodeset ${shellWord(range)} ${shellWord(argument)}` })),
  );
  return [
    warning(
      `the restore cancels a step in ${place} that may erase these nodes: ${nodeRange(namesOf(named))}`,
      remedy`only for nodes that still need that step, run afterwards on the active node: ${commands}`,
    ),
  ];
}
