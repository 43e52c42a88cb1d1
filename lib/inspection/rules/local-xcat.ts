import { type Finding, problem } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import { addressesOfName } from '../../host/names/name-service';
import type { NicAddress } from '../../host/network/addresses';
import { isIPv4 } from '../../host/network/ip-address';
import { databaseName } from '../../resources/database/provision';
import { provisionerFor } from '../../resources/database/provisioners';
import { cfglocFile, parseCfgloc, parseConnection } from '../../xcat/cfgloc';
import type { DatabaseEngine } from '../../xcat/layout';

// Whether the xCAT that a node has before the set-up can become the shared one, or be given up.

/** How to tell whether a host is this node. `hosts`: the text of /etc/hosts. */
interface LocalHost {
  readonly held: readonly NicAddress[];
  readonly hosts: string;
}

/**
 * Refuses a join if this node's xCAT defines far more nodes than the shared data, as when the first set-up ran on the wrong host. `own` and
 * `shared` are node counts; `from` is the node of this cluster that the shared data came from.
 */
export function joinDirectionProblem(
  own: number,
  shared: number,
  directory: string,
  from: string | undefined,
): Finding | undefined {
  if (own <= 2 * shared) return undefined;
  const there =
    from === undefined
      ? `that on ${directory}, which a former cluster began with, knew`
      : `that on ${directory}, taken from ${from},`;
  const here = `this node's xCAT knows ${own} node${own === 1 ? '' : 's'}, ${there} ${shared || 'none'}`;
  // The data of a former cluster may have grown since, and may be the site's only copy.
  const begin =
    from === undefined
      ? 'give another, empty directory'
      : remedy`undo the set-up, on ${from}: ${{ command: 'xcatha-setup remove' }}; then empty ${directory} and begin here`;
  return problem(
    here,
    remedy`if this node's is the right one, ${begin}; if it is not needed, join with --give-up-own-data (it stays on this node's disk, unused)`,
  );
}

/**
 * This node's xCAT must use the requested engine, running on this node, because the data set is made from its data. A database created by
 * pgsqlsetup or mysqlsetup can be switched to the virtual address.
 */
export function engineProblem(
  database: DatabaseEngine,
  ip: string,
  text: string | null,
  here: LocalHost,
): Finding | undefined {
  const { engine, word, host, flaw } = parseCfgloc(text);
  if (flaw !== undefined) return problem(flaw, 'correct the file first');
  if (engine !== database) {
    return problem(
      `xCAT's database is ${word || 'of an unknown kind'} (${cfglocFile}), not ${database}`,
      `give its name with --database, or move xCAT to ${database} first`,
    );
  }
  if (engine === 'mariadb' && parseConnection(text ?? '').password === '') {
    return problem(
      `${cfglocFile} has no password, and the set-up would let xCAT's account in from other hosts without one`,
      'give the account a password, and write it into the third field of that file',
    );
  }
  if (engine === 'sqlite' || host === ip || isStandardLocalDatabase(text ?? '', database, here)) return undefined;
  const elsewhere = host && remoteDatabaseProblem(host, here);
  if (elsewhere) return elsewhere;
  return problem(
    `xCAT reaches its database at ${host} (${cfglocFile}), not at ${ip}`,
    'put the virtual address there, and let the server listen on it and accept it',
  );
}

/** Refuses a database on another host, which cannot move with the management node. */
export function remoteDatabaseProblem(host: string, here: LocalHost): Finding | undefined {
  const isUnknown = !isIPv4(host) && addressesOfName(here.hosts, host).length === 0;
  if (isUnknown || isHere(host, here)) return undefined;
  return problem(
    `xCAT's database is on ${host} (${cfglocFile}), which the cluster does not run`,
    'move it to a server of this node first (dumpxCATdb, then restorexCATdb)',
  );
}

function isHere(host: string, { held, hosts }: LocalHost): boolean {
  const known = [host.toLowerCase(), ...addressesOfName(hosts, host)];
  return known.some((one) => one === 'localhost' || one.startsWith('127.') || held.some(({ ip }) => ip === one));
}

/** A server on this node, with the names that pgsqlsetup and mysqlsetup give. */
function isStandardLocalDatabase(cfgloc: string, engine: DatabaseEngine, here: LocalHost): boolean {
  const { host, user, database } = parseConnection(cfgloc);
  return isHere(host, here) && user === provisionerFor(engine)?.account && database === databaseName;
}
