import { groupId } from '../cluster/configuration/model';
import { inShell } from '../cluster/configuration/shell';
import { registeredParameters } from '../cluster/state/group';
import { clusterSituation } from '../cluster/state/situation';
import { queryCib, thisNode } from '../host/cluster/access';
import { clusterNodes } from '../host/cluster/cib';
import { Deadline } from '../ocf/deadline';
import { Failure } from '../ocf/failure';
import type { Log } from '../ocf/log';
import { Journal } from '../site/journal';
import { knownProgress } from '../site/removal-progress';
import { attachmentsOf, standardPaths } from '../xcat/data/layout';
import { localSet, readCopiedBack, readManifest } from '../xcat/data/manifest';
import { readOwner } from '../xcat/data/owner';
import { knownDirectories } from '../xcat/services/servicedata';
import { Hold } from './hold';
import { Refusal } from './refusal';
import type { RemovalContext } from './step';

const lookMs = 60_000;

/** Looks whether the set-up of this node can be removed, changing nothing; undefined when it is not set up. @throws Refusal. */
export function prepareRemoval(log: Log): Promise<RemovalContext | undefined> {
  return contextOf(log).catch((error: unknown) => {
    throw error instanceof Failure ? new Refusal([error.message]) : error;
  });
}

async function contextOf(log: Log): Promise<RemovalContext | undefined> {
  const set = localSet();
  const deadline = Deadline.in(lookMs);
  const journal = Journal.read();
  // Also before the node has joined: the run has changed its names, links and services.
  if (journal?.unfinished) {
    throw new Refusal(['a run of the set-up was interrupted: roll it back first with xcatha-setup rollback']);
  }
  if (set === undefined) return undefined;
  if (!journal)
    throw new Refusal(['there is no journal of the set-up (/var/lib/xcatha/journal.json): take it back by hand']);
  const { directory, ip, database } = journal.options;
  const access = { deadline };
  const cib = await queryCib(access);
  const registered = registeredParameters(cib) !== undefined;
  const node = await thisNode(access);
  const manifest = await readManifest(directory, deadline);
  const owner = await readOwner(directory, deadline);
  // One of a former cluster cannot take the data.
  const lastOwner = clusterNodes(cib).find((name) => name === owner?.node);
  const active = registered ? (await clusterSituation(access)).activeNode : undefined;
  const copiedBack = manifest?.set === set ? undefined : (await readCopiedBack(directory, deadline))?.set;
  const noted = knownProgress(set);
  // The data has been used since by the node that it was copied back to in the end: a removal that was begun here is void.
  const isElsewhere = copiedBack === set && noted?.claim !== owner?.claim;
  const progress = isElsewhere ? undefined : noted;
  const copied = progress?.paths;
  const place: Place = {
    node,
    directory,
    set,
    found: manifest?.set,
    copiedBack,
    registered,
    copyingBack:
      copied !== undefined && (manifest?.paths ?? standardPaths(database)).some((path) => !copied.includes(path)),
    active,
    lastOwner,
  };
  const problem = removalProblem(place);
  if (problem !== undefined) throw new Refusal([problem]);
  const replacedBy = isReplaced(place) ? manifest?.set : undefined;
  const own = replacedBy === undefined ? manifest : undefined;
  const holder = active ?? lastOwner ?? node;
  const services = own ? await knownDirectories(directory, deadline) : [];
  return {
    node,
    directory,
    set,
    database,
    ip,
    manifest: own,
    isElsewhere,
    replacedBy,
    claim: owner?.claim,
    // Where all has been copied the shared directory need not be there any more.
    takesData: own === undefined ? manifest === undefined && progress?.claim !== undefined : holder === node,
    attachments: attachmentsOf(directory, [...(own?.paths ?? standardPaths(database)), ...services]),
    journal,
    hold: new Hold(directory, node, log),
  };
}

/** What decides whether a removal may begin on this node. */
export interface Place {
  readonly node: string;
  readonly directory: string;
  /** The data set that this node belongs to, and the one that the shared directory holds. */
  readonly set: string;
  readonly found: string | undefined;
  /** The set that was copied back from there to a node before that one was made. */
  readonly copiedBack: string | undefined;
  /** The group is in the cluster's configuration; afterwards the data may have been copied back to another node. */
  readonly registered: boolean;
  /** A removal has begun on this node, and the data is not all copied back yet. */
  readonly copyingBack: boolean;
  /** The node that is the management node, and the one that was it last. */
  readonly active: string | undefined;
  readonly lastOwner: string | undefined;
}

/**
 * Whether another set has replaced this node's: this one was copied back to a node, or the management node, which runs elsewhere,
 * uses the other one. Then there is nothing to copy back here, and the group belongs to the other set.
 */
export function isReplaced(place: Omit<Place, 'directory'>): boolean {
  const { node, set, found, registered, active } = place;
  if (found === undefined || found === set || place.copyingBack) return false;
  const runsOnIt = active !== undefined && active !== node && active === place.lastOwner;
  return place.copiedBack === set || !registered || runsOnIt;
}

/** Why a removal cannot begin here, in one sentence; undefined when it can. */
export function removalProblem(place: Place): string | undefined {
  const { node, directory, set, found, registered, copyingBack, active, lastOwner } = place;
  if (isReplaced(place)) return undefined;
  if (found !== undefined && found !== set) {
    const advice = `mount the right storage there, or, if it has replaced this node's, start the management node on another node and run it again`;
    return `${directory} holds data set ${found}, this node belongs to ${set}: ${advice}`;
  }
  const isElsewhere = registered && active !== undefined && active !== node;
  if (found === undefined && (registered || copyingBack) && !isElsewhere) {
    const advice = `where the cluster mounts it, start the management node here (${inShell(`crm resource start ${groupId}`)}), else mount it (findmnt --target ${directory} shows what is there now), and run it again`;
    return `${directory} holds no data set, and that of this node, ${set}, should be there: it is probably not mounted on ${node}; ${advice}`;
  }
  if (!registered) return undefined;
  const holder = active ?? lastOwner;
  if (holder === undefined) {
    return `nothing in ${directory} says which node was the management node last: start it where the data shall go (${inShell(`crm resource start ${groupId}`)}) and run it again there`;
  }
  if (holder === node) return undefined;
  return `the management node ${active ? 'runs' : 'ran last'} on ${holder}: begin there, the data goes to that node's disk; or move it here first`;
}
