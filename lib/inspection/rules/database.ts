import { type Finding, mergeFindings, ok, problem, unknown, warning } from '../../findings/finding';
import { reasonsPage, remedy } from '../../findings/remedy';
import { sameIp } from '../../host/network/ip-address';
import type { ReasonId } from '../../ocf/exit-reasons';
import { grantCommand } from '../../resources/database/postgresql/schema-privilege';
import { locationsText } from '../../resources/database/unshared-files';
import { cfglocProblem } from '../../xcat/cfgloc';
import { type Check, check } from '../check';
import { NotApplicable, valueIfKnown, valueOrSkip } from '../fact';
import type { DatabaseClient } from '../facts/database';
import {
  registeredCluster,
  settingsOrSkip,
  skipIfPassive,
  skipIfSetupUnfinished,
  skipWithoutTables,
} from '../preconditions';
import type { Facts } from '../queries';
import { monitoredFault } from './group-state';
import { exitReasonObstacle } from './takeover-obstacles';

/** xCAT's database. */
export const databaseChecks: readonly Check[] = [
  check('database-cfgloc', 'cfgloc names the database that the group runs, at the virtual address', (facts) => {
    const { database, ip } = settingsOrSkip(facts);
    const location = valueOrSkip(facts.cfgloc);
    const { engine, word, host, flaw } = location;
    if (flaw === undefined && engine !== database) skipIfSetupUnfinished(facts);
    const fault = cfglocProblem(location, database);
    if (fault?.id === 'bad-cfgloc')
      return problem(fault.message, `xcatd cannot start until that is corrected: see bad-cfgloc in ${reasonsPage}`);
    const wrongEngine = problem(
      `/etc/xcat/cfgloc says ${word}, the group ${database}`,
      'xcatd cannot start: correct the one that is wrong',
    );
    const wrongHost = problem(
      `/etc/xcat/cfgloc names the host ${host}, not ${ip}`,
      'after a move xCAT would look for it on the other node',
    );
    return mergeFindings(
      engine === database ? ok(word) : wrongEngine,
      host === undefined || sameIp(host, ip) ? ok(host ?? '') : wrongHost,
    );
  }),
  check('database-answers', "xCAT's tables can be read from this node", (facts) => {
    const { database } = settingsOrSkip(facts);
    if (facts.role !== 'active') {
      if (database === 'sqlite') throw new NotApplicable('SQLite can only be read on the active node');
      if (registeredCluster(facts).situation.activeNode === undefined)
        throw new NotApplicable('there is no management node now');
    }
    const { problem: why, id } = valueOrSkip(facts.databaseAnswer);
    if (why === undefined)
      return ok(facts.role === 'active' ? 'the table site was read' : 'the table site was read at the virtual address');
    const remedy = exitReasonObstacle(id, why)?.remedy;
    if (remedy) return problem(why, remedy);
    return failedQueryFinding(why, id, facts);
  }),
  check('database-clients', 'all nodes and service nodes have access to the database', (facts) => {
    if (settingsOrSkip(facts).database === 'sqlite') throw new NotApplicable('SQLite has no server');
    skipIfPassive(facts);
    if (!valueIfKnown(facts.withoutAccess)) skipWithoutTables(facts);
    const clients = valueOrSkip(facts.withoutAccess);
    const unresolved = clients.filter(({ addresses }) => addresses.length === 0);
    const refused = clients.filter(({ addresses }) => addresses.length > 0);
    return mergeFindings(ok('all have access'), refusedClientsFinding(refused), unresolvedClientsFinding(unresolved));
  }),
  check('database-schema', 'xCAT may create tables in PostgreSQL', (facts) => {
    if (settingsOrSkip(facts).database !== 'postgresql') throw new NotApplicable('xCAT does not use PostgreSQL');
    skipIfPassive(facts);
    if (valueOrSkip(facts.databaseAnswer).problem !== undefined)
      throw new NotApplicable('it does not answer, see database-answers');
    const closed = valueOrSkip(facts.closedSchema);
    if (closed === undefined) return ok('its account has the privilege');
    return warning(
      `${closed.user} may not create tables in the schema ${closed.schema} of ${closed.database}`,
      remedy`xCAT cannot add the tables of a new release or a plugin; to allow that, run on the active node: ${{ command: grantCommand(closed) }}`,
    );
  }),
  check('database-durable', 'committed transactions survive a power cut', (facts) => {
    if (settingsOrSkip(facts).database === 'sqlite') throw new NotApplicable('SQLite has no settings for it');
    const { problem: why, risks } = valueOrSkip(facts.databaseAnswer);
    if (why !== undefined) throw new NotApplicable('it does not answer, see database-answers');
    if (risks instanceof Error) throw risks;
    if (risks.length === 0) return ok('no setting risks data loss');
    const advice = 'a power cut loses the latest writes: restore the server default of that setting';
    return warning(risks.slice(0, 3).join(', '), advice);
  }),
  check('database-files', 'all files of the database move with the management node', (facts) => {
    const outside = valueOrSkip(facts.databaseFilesOutside);
    if (outside.length === 0) return ok('none is outside the shared data');
    return problem(
      `not in the shared data: ${locationsText(outside)}`,
      'the other node does not have them: stop the database, move them into its data directory, and remove the setting or link',
    );
  }),
  check('database-version', 'the version of the database server matches the data', (facts) => {
    if (settingsOrSkip(facts).database === 'sqlite') throw new NotApplicable('SQLite has no server');
    const why = valueOrSkip(facts.databaseMisfit);
    const version = valueIfKnown(facts.versions)?.databaseVersion;
    return why === undefined
      ? ok(version === undefined ? 'its version fits' : `version ${version}`)
      : problem(why, 'install the same version on both nodes');
  }),
];

/** The monitor of xcat-db makes the same query, and may have reported its failure already. */
function failedQueryFinding(why: string, id: ReasonId | undefined, facts: Facts): Finding {
  const explanation = `see ${id ?? 'xcat-db'} in ${reasonsPage}`;
  const advice =
    id === 'db-silent'
      ? `let the server listen at the virtual address and accept both nodes; ${explanation}`
      : explanation;
  if (facts.role !== 'active') return warning(why, advice);
  return monitoredFault(facts, why, advice, { problems: id ? [{ id, message: why }] : [] });
}

function refusedClientsFinding(clients: readonly DatabaseClient[]): Finding | undefined {
  if (clients.length === 0) return undefined;
  const names = clients.map(({ name, addresses }) => `${name} (${addresses.join(', ')})`).join(', ');
  const canMove = clients.every(({ kind }) => kind === 'service');
  return (canMove ? warning : problem)(`no access: ${names}`, 'run xcatha-setup here again: it gives them access');
}

function unresolvedClientsFinding(clients: readonly DatabaseClient[]): Finding | undefined {
  if (clients.length === 0) return undefined;
  const names = clients.map(({ name }) => name).join(', ');
  return unknown(`not tested, because the name did not resolve: ${names}`, 'add it to /etc/hosts, as with makehosts');
}
