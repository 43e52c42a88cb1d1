import { shareddata } from '../../cluster/configuration/resources';
import { type Message, problem } from '../../findings/finding';
import { run } from '../../host/programs/run';
import { notAttached } from '../../host/storage/attachment';
import { sharedStorage } from '../../host/storage/storage';
import { attachObstacle, localPath } from '../../inspection/facts/local-path';
import { accountDifferences, ownersCommand, parseOwners } from '../../inspection/facts/node-differences';
import { Deadline } from '../../ocf/deadline';
import type { SetupContext } from '../../runner/step';
import { awaitWriters, foreignWriters, patienceMs } from '../../transfer/switch/writers';
import { attachedBy } from '../../xcat/attached';
import { shareAttachments } from '../../xcat/layout';
import { unpausedWriters } from './writers';

// What would keep the site's own paths from working on this node, or lose writes while they are copied.

const lookMs = 60_000;
const walkMs = 3600_000;

/** All problems, one sentence each. */
export async function shareProblems(context: SetupContext): Promise<Message[]> {
  return [...(await obstacles(context)), ...(await ownerProblems(context)), ...(await writerProblems(context))];
}

/** Returns why already shared paths cannot be attached on this node. */
async function obstacles({ directory, shares, newShares, manifest, relayed }: SetupContext): Promise<Message[]> {
  const shared = shareAttachments(directory, manifest ? shares.filter((path) => !newShares.includes(path)) : []);
  const detached = notAttached(shared);
  if (detached.length === 0) return [];
  const sources = detached.map(({ source }) => source);
  const kinds = relayed
    ? sources.map((path) => relayed.kinds[path])
    : await sharedStorage(directory, Deadline.in(lookMs)).kinds(sources);
  return detached.flatMap((attachment, at) => {
    const { path, source } = attachment;
    const obstacle = attachObstacle(attachment, 'bind');
    if (obstacle !== undefined) return [obstacle];
    const { kind, real } = localPath(path);
    if (kinds[at] === 'absent') return [`${source} is missing: restore it from a backup`];
    if (real !== path)
      return [`${path} leads to ${real} through a symbolic link on this node: replace the link by a directory`];
    return kind === 'absent' || kind === kinds[at]
      ? []
      : [`${path} is not a ${kinds[at]} on this node, as ${source} is: move it away`];
  });
}

/**
 * Files store numeric UIDs and GIDs. If an owner's id differs between nodes, its service cannot read its data on one of them, and another
 * account can. This is refused for a path that --share adds and on a joining node; later, `check` reports it.
 */
async function ownerProblems(context: SetupContext): Promise<Message[]> {
  const { directory, node, accounts, records, shares, newShares, options, isNew, origin } = context;
  const others = records.flatMap((one) =>
    one.node !== node && one.accounts ? [{ node: one.node, accounts: one.accounts }] : [],
  );
  if (others.length === 0) return [];
  const isGiven = (path: string) => options.shares?.some((text) => [path, `${path}/`].includes(text)) ?? false;
  const isOfUnit = (path: string) => isGiven(path) || context.units.length > 0;
  const problems: Message[] = [];
  for (const { path, source } of shareAttachments(directory, shares)) {
    const isAdded = newShares.includes(path);
    if (!(isAdded ? isGiven(path) : isNew && isOfUnit(path))) continue;
    const [program = '', ...words] = ownersCommand([isAdded ? path : source]);
    const owners = parseOwners((await run(program, words, { timeoutMs: walkMs })).stdout);
    // The account names on the node that the files come from are authoritative.
    const from = isAdded ? node : origin?.node;
    const nodes = [...others, { node, accounts }].sort(
      (one, other) => Number(other.node === from) - Number(one.node === from),
    );
    for (const { text, advice } of accountDifferences(owners, nodes, directory)) {
      problems.push(problem(`${path}: ${text}`, [advice, 'then rerun xcatha-setup on each changed node']));
    }
  }
  return problems;
}

async function writerProblems(context: SetupContext): Promise<Message[]> {
  const { directory, newShares } = context;
  const local = notAttached(shareAttachments(directory, newShares));
  const paths = local.map(({ path }) => path);
  // The first set-up stops all of xCAT.
  const find = attachedBy(shareddata.name) ? unpausedWriters : foreignWriters;
  const writers = await awaitWriters(() => find(paths, context), patienceMs.plan);
  return writers.map(({ program, pid, unit, place }) => {
    const advice =
      unit === undefined ? 'end it, or leave that directory' : `add --unit ${unit}, or stop that service first`;
    return `${program} (${pid}) uses ${place}, and its writes would not reach the shared copy: ${advice}`;
  });
}
