import { trimSlash } from '../host/files/paths';
import { listenersOfPids } from '../host/network/ports';
import { type CommandResult, failureCause, failureText, isSilent, type RunOptions, run } from '../host/programs/run';
import { sharedStorage, storageTimeoutMs } from '../host/storage/storage';
import { rememberStuckChild } from '../host/storage/stuck-child';
import { Deadline } from '../ocf/deadline';
import { Failure } from '../ocf/failure';
import { exemptFromMasking } from '../ocf/secrets';
import { xcatdActivity, xcatdMainPids } from './activity';
import { dataSetInUse } from './attached-data';
import { awaitAnswer } from './await-answer';
import { xcatDirectories } from './directories';

const commandLimitMs = 15_000;

/**
 * Runs an xCAT command with a timeout: it has none of its own, and hangs if xcatd or the database does (docs/xcat.md, section 2). Every
 * command reads root's certificate from the shared directory, and would block forever on hung storage. So the storage is tested first, and
 * a command that gets stuck later is recorded as the child that waits for it. @throws Failure `storage-*`; `xcat-table` if tabdump succeeds
 * and prints nothing.
 */
export async function runXcat(command: string, args: readonly string[], options: RunOptions): Promise<CommandResult> {
  const directory = dataSetInUse()?.directory;
  if (directory !== undefined) {
    await sharedStorage(directory, options.deadline ?? Deadline.in(storageTimeoutMs)).kinds([directory]);
  }
  const env = { ...clientEnvironment(), ...options.env };
  const result = await run(command, args, { timeoutMs: commandLimitMs, ...options, env });
  if (directory !== undefined && result.survivor !== undefined) rememberStuckChild(directory, result.survivor);
  // Even an empty table has its header.
  if (command === 'tabdump' && isSilent(result)) throw new Failure('xcat-table', `${result.command} printed nothing`);
  return result;
}

/**
 * Runs one of xCAT's make commands, limited only by the action's deadline. It may take minutes with thousands of nodes (docs/xcat.md,
 * section 7), and xcatd continues it even if the client is killed. @throws Failure `make-failed`.
 */
export async function runMakeCommand(
  [command = '', ...args]: readonly string[],
  deadline: Deadline,
  env = {},
): Promise<void> {
  const result = await runXcat(command, args, { deadline, timeoutMs: deadline.remaining(), env });
  if (result.code !== 0) throw new Failure('make-failed', failureText(result));
}

/** xcatd gives up a TLS handshake after this time. To the client, that looks like a refusal of its certificate. */
const handshakeMs = 10_000;

/**
 * Sends a request to xcatd. It may have to wait for minutes behind others, or behind a long call of the database (docs/xcat.md, section 2).
 * @throws Failure `xcatd-busy` at the deadline, `xcatd-hung`, `storage-*`; Error if the client could not run to its end.
 */
export async function ask(command: string, args: readonly string[], until: Deadline): Promise<CommandResult> {
  const request = async (deadline: Deadline, stop: AbortSignal): Promise<CommandResult> => {
    const handshake = Deadline.in(handshakeMs);
    const answer = await runXcat(command, args, { deadline, timeoutMs: deadline.remaining(), stop });
    const mayBeSlowness = answer.code !== 0 && handshake.passed() && requestFailure(answer).id !== 'xcatd-denies';
    return mayBeSlowness && !stop.aborted ? request(deadline, stop) : answer;
  };
  const reasons = { waits: 'xcatd-busy', hung: 'xcatd-hung' } as const;
  const answer = await awaitAnswer({ name: 'xcatd', reasons, sample: xcatdActivity(command) }, request, until);
  if (answer.code === undefined && !answer.missing) throw new Error(failureText(answer));
  return answer;
}

/** Exit codes of xCAT's clients (docs/xcat.md, section 2): they are errno values of the connection. */
function requestFailure(answer: CommandResult): Failure {
  const certificates = (text: string) => new Failure('xcatd-certificates', `${text} (${failureCause(answer)})`);
  switch (answer.code) {
    case 1:
      if (/client certificates/.test(answer.stdout)) {
        return certificates("xcatd cannot authenticate root: root's client certificate in /root/.xcat is missing");
      }
      if (/ended prematurely/.test(answer.stderr)) {
        return new Failure('xcatd-silent', "xcatd closes the connection, as it does if it rejects root's certificate");
      }
      return new Failure(
        'xcatd-denies',
        `xcatd denies root's requests; check its database and the policy table (${failureCause(answer)})`,
      );
    case 104:
      return certificates(
        'xcatd closes each connection, as it does when its certificates in /etc/xcat/cert cannot be read',
      );
    case 111:
      return new Failure('xcatd-silent', 'xcatd does not answer a request: no process listens on its port');
    case 255:
      return certificates(
        'the certificates in /etc/xcat and /root/.xcat are out of date, or signed by different authorities',
      );
    default:
      return new Failure('xcatd-silent', `xcatd does not answer a request: ${failureText(answer)}`);
  }
}

/** The engine and host of the database that xcatd is really using. */
export interface DatabaseInUse {
  readonly engine: string;
  readonly host: string | undefined;
}

/** Asks xcatd which database it uses: proves certificates, the main process and a read of the policy table. @throws as requestFailure. */
export async function databaseInUse(deadline: Deadline): Promise<DatabaseInUse> {
  const answer = await ask('lsxcatd', ['-d'], deadline);
  const values = new Map(answer.stdout.split('\n').map((line) => line.split('=', 2) as [string, string]));
  const engine = values.get('dbengine');
  // xCAT cuts cfgloc at "host=": a port may follow.
  const [host] = values.get('dbhost')?.split(';') ?? [];
  if (answer.code === 0 && engine) return { engine, host: host || undefined };
  throw requestFailure(answer);
}

/** A row of one of xCAT's tables: column to value. */
export type Row = Readonly<Record<string, string>>;

/** The rows of a table. @throws Failure `xcat-table`, or as requestFailure. */
export async function readTable(table: string, deadline: Deadline): Promise<Row[]> {
  const answer = await ask('tabdump', [table], deadline);
  const failure = answer.code === 0 ? undefined : requestFailure(answer);
  const isDenied = failure && /Permission denied for request/.test(answer.stdout + answer.stderr);
  if (isDenied || failure?.id === 'xcatd-certificates') throw failure;
  return rowsIn(answer, table);
}

/** The timeout of a command that runs without xcatd and loads all plugins itself. */
const bypassMs = 30_000;
const bypass = { XCATBYPASS: '1' };

/** The rows of a table, read without xcatd. There are none if a database server is down. @throws Failure `xcat-table`. */
export async function readTableFile(table: string, deadline: Deadline): Promise<Row[]> {
  return (await readTableIfReachable(table, deadline)) ?? [];
}

/**
 * Like readTableFile, but undefined if xCAT cannot open its database. Only its complaint tells that from an empty table.
 * @throws Failure `xcat-table`.
 */
export async function readTableIfReachable(table: string, deadline: Deadline): Promise<Row[] | undefined> {
  const answer = await runXcat('tabdump', [table], { deadline, timeoutMs: bypassMs, env: bypass });
  const rows = rowsIn(answer, table);
  return rows.length === 0 && answer.stdout.includes('Unable to open basic site table') ? undefined : rows;
}

/**
 * Runs makehosts without xcatd. Without its database it would find no nodes and succeed, so that is tested first.
 * @throws Error if the site table cannot be read; Failure `make-failed`, `storage-*`.
 */
export async function runMakehostsWithoutXcatd(deadline: Deadline): Promise<void> {
  const site = await runXcat('tabdump', ['site'], { deadline, timeoutMs: bypassMs, env: bypass });
  if (site.code !== 0) throw new Error(`makehosts was not run: ${failureText(site)}`);
  if (parseTable(site.stdout).length === 0) throw new Error('makehosts was not run: xCAT cannot read its site table');
  await runMakeCommand(['makehosts'], deadline, bypass);
}

function rowsIn(answer: CommandResult, table: string): Row[] {
  if (answer.code === 0) return parseTable(answer.stdout);
  throw new Failure('xcat-table', `cannot read table ${table}: ${failureText(answer)}`);
}

/** The columns that hold names of xCAT's objects, and never a secret. */
export const nameColumn = /^(node|groups|bmc|switch|provmethod|(group|image|net|route|zone)name)$/;

/**
 * The rows of `tabdump` output: a header `#key,value,...`, then comma-separated values, quoted where they are not empty, a
 * quote inside doubled. Lines before the header (plugin noise) are passed over.
 */
export function parseTable(text: string): Row[] {
  const start = text.search(/^#/m);
  if (start < 0) return [];
  const lines: string[][] = [[]];
  const field = /(?:"([^"]*(?:""[^"]*)*)"|([^,\n]*))(,|\n|$)/g;
  for (const [, quoted, plain = '', end] of text.slice(start + 1).matchAll(field)) {
    lines.at(-1)?.push(quoted?.replaceAll('""', '"') ?? plain);
    if (end === '\n') lines.push([]);
  }
  const [header = [], ...rows] = lines.filter((line) => line.length > 1 || line[0] !== '');
  for (const [index, column] of header.entries())
    if (nameColumn.test(column)) for (const row of rows) exemptFromMasking(row[index]);
  return rows.map((row) => Object.fromEntries(header.map((column, index) => [column, row[index] ?? ''])));
}

/** The settings of xCAT's site table that the services depend on. */
export interface SiteTable {
  readonly master: string;
  readonly domain?: string | undefined;
  /** The DHCP server that xCAT uses, if set: auto, isc or kea. */
  readonly dhcpBackend?: string | undefined;
  /** Whether other hosts provide the site's DNS and DHCP. */
  readonly externalDns?: boolean;
  readonly externalDhcp?: boolean;
  readonly xcatdPort: number;
  readonly installPort: number;
  /** Where nodes ask the web server; 80 unless given. */
  readonly httpPort?: number | undefined;
  /** site.installdir, tftpdir and xcatconfdir, where they are set. */
  readonly installDirectory?: string | undefined;
  readonly tftpDirectory?: string | undefined;
  readonly configDirectory?: string | undefined;
  /** site.bindconf, and site.binddir and bindzones. */
  readonly bindConfig?: string | undefined;
  readonly zoneDirectories?: readonly string[];
  readonly dnsInterfaces?: string | undefined;
  /** The TFTP server's options, where they replace the usual ones. */
  readonly tftpFlags?: string | undefined;
  /** Set if site.nodestatus keeps xCAT from recording the nodes' status. */
  readonly recordsNoStatus?: boolean;
  /** Set if site.consoleservice selects confluent. */
  readonly usesConfluent?: boolean;
}

/** The port that xCAT's clients connect to, whatever site.xcatdport says, unless XCATHOST names another (docs/xcat.md, section 2). */
export const defaultXcatdPort = 3001;

/** The defaults until the site table has been read, with xCAT's standard ports. */
export const unknownSite: SiteTable = { master: '', xcatdPort: defaultXcatdPort, installPort: 3002 };

/** @throws as readTable. */
export async function readSite(deadline: Deadline): Promise<SiteTable> {
  return siteOf(await readTable('site', deadline));
}

/** The values of the site table's rows that xCAT does not ignore, by key. */
export function siteMap(rows: readonly Row[]): Map<string, string> {
  return new Map(rows.filter(isRowEnabled).map(({ key = '', value = '' }) => [key, value]));
}

/** The settings in the rows of the site table. */
export function siteOf(rows: readonly Row[]): SiteTable {
  const values = siteMap(rows);
  const path = (key: string) => (values.get(key)?.startsWith('/') ? trimSlash(values.get(key) ?? '') : undefined);
  return {
    master: values.get('master') ?? '',
    domain: values.get('domain') || undefined,
    dhcpBackend: values.get('dhcpbackend') || undefined,
    externalDns: isPerlTrue(values.get('externaldns')),
    externalDhcp: isPerlTrue(values.get('externaldhcpservers')),
    xcatdPort: Number(values.get('xcatdport') || unknownSite.xcatdPort),
    installPort: Number(values.get('xcatiport') || unknownSite.installPort),
    httpPort: Number(values.get('httpport') || 0) || undefined,
    installDirectory: path(xcatDirectories.install.siteKey),
    tftpDirectory: path(xcatDirectories.tftp.siteKey),
    configDirectory: path(xcatDirectories.configuration.siteKey),
    bindConfig: path('bindconf'),
    zoneDirectories: [...new Set(['binddir', 'bindzones'].flatMap((key) => path(key) ?? []))],
    dnsInterfaces: values.get('dnsinterfaces') || undefined,
    tftpFlags: values.get('tftpflags') || undefined,
    ...(/[0n]/i.test(values.get('nodestatus') ?? '') && { recordsNoStatus: true }),
    ...(values.get('consoleservice') === 'confluent' && { usesConfluent: true }),
  };
}

/** xCAT ignores a row whose column `disable` is set. */
export function isRowEnabled({ disable = '' }: Row): boolean {
  return /^(0|no)?$/i.test(disable);
}

/** Whether a site attribute is true in Perl's sense. */
export function isPerlTrue(value = ''): boolean {
  return !['', '0'].includes(value);
}

/**
 * The nodes defined in xCAT; empty if it does not answer. This reads the table, because `nodels` into a pipe may print only some of them
 * and still exit 0 (seen with 200 nodes on a busy xCAT 2.19). @throws Failure as runXcat.
 */
export async function definedNodes(deadline: Deadline): Promise<string[]> {
  const answer = await runXcat('tabdump', ['nodelist'], { deadline });
  return answer.code !== 0 ? [] : nodesIn(answer.stdout);
}

/** Like definedNodes, before xcatd has started. @throws Error if the table cannot be read; Failure `storage-*`. */
export async function definedNodesWithoutXcatd(deadline: Deadline): Promise<string[]> {
  const answer = await runXcat('tabdump', ['nodelist'], { deadline, timeoutMs: bypassMs, env: bypass });
  if (answer.code !== 0) throw new Error(`cannot read the list of nodes: ${failureText(answer)}`);
  return nodesIn(answer.stdout);
}

function nodesIn(nodelist: string): string[] {
  return parseTable(nodelist).flatMap(({ node }) => node || []);
}

/** The rows of nodelist whose status is not `booted`, which are few even on a large site. @throws Failure `xcat-table`, `storage-*`. */
export async function unbootedNodes(deadline: Deadline): Promise<Row[]> {
  const answer = await runXcat('tabdump', ['-w', 'status!=booted', 'nodelist'], { deadline });
  if (answer.code === 0 && !/^#node,/m.test(answer.stdout)) throw new Failure('xcat-table', 'tabdump printed no table');
  return rowsIn(answer, 'nodelist');
}

/** The names of xCAT's service nodes, whose own xcatd works on the management node's database. @throws as readTable. */
export async function serviceNodes(deadline: Deadline): Promise<string[]> {
  const rows = await readTable('servicenode', deadline);
  const named = rows.filter(isRowEnabled).flatMap(({ node }) => node || []);
  if (named.length === 0) return [];
  // The table may name groups, which nodels expands.
  const answer = await ask('nodels', [named.join(',')], deadline);
  return answer.stdout.split('\n').filter((name) => /^[\w.-]+$/.test(name));
}

/** The environment with which xCAT's clients reach the xcatd of this node. Its port is taken from /proc: only xcatd can read the table. */
export function clientEnvironment(): Record<string, string> {
  const ports = listenersOfPids(xcatdMainPids()).flatMap(({ protocol, port }) => (protocol === 'tcp' ? [port] : []));
  return ports.length === 0 || ports.includes(defaultXcatdPort) ? {} : { XCATHOST: `localhost:${ports[0]}` };
}
