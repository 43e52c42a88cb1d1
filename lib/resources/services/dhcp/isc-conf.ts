import { type ConfigFiles, configTokens, statementsOf } from '../../../host/files/config-files';
import { parseStatements, type Statement } from '../../../host/files/config-statements';
import {
  type Edit,
  insertAfter,
  isQuoted,
  removeToken,
  replaceQuoted,
  replaceToken,
  type Token,
  unquoted,
} from '../../../host/files/config-tokens';
import { ipAsHex, type Network, prefixLength } from '../../../host/network/ip-address';
import type { ServerReplacements } from '../../../xcat/references/replace-servers';
import { replacementAddress, type ServerSetting } from '../data/settings';
import {
  type MissingServerId,
  replacedServers,
  replaceListedServers,
  replaceUrlServers,
  type ServerIdLookup,
  serverIdOption,
  serverOptionNames,
} from './options';

// The configuration and the leases of ISC dhcpd.

/** The keywords that set an option. In the leases, a parameter is written as `supersede server.NAME`. */
const optionKeywords = ['option', 'supersede', 'default', 'send', 'prepend', 'append'];
const serverParameters = [
  'next-server',
  'server-identifier',
  'server-name',
  'local-address',
  'ddns-local-address4',
  'primary',
  'secondary',
];
const clientSettings = ['host', 'lease', 'hardware', 'uid', 'fixed-address', 'range', 'host-name', 'ddns-hostname'];

/** A SettingsReader. */
export function* iscSettings(files: ConfigFiles, hosts: ServerReplacements): Generator<ServerSetting> {
  for (const statement of parseStatements(configTokens(files))) {
    const { name, values } = assignmentOf(statement);
    if (clientSettings.includes(name) || name === 'include' || statement.parent?.keyword === 'lease') continue;
    let edits: Edit[] = [];
    if (serverOptionNames.has(name) || serverParameters.includes(name))
      edits = isList(values)
        ? listEdits(values, hosts, files.get(statement.first.path) ?? '')
        : values.flatMap((value) => replaceToken(value, serverInExpression(name, value, hosts)));
    else if (name === 'filename' || optionKeywords.includes(statement.keyword))
      edits = values
        .filter(isQuoted)
        .flatMap((value) => replaceQuoted(value, replaceUrlServers(name, unquoted(value), hosts)));
    yield { name, values, edits };
  }
}

function assignmentOf({ keyword, values }: Statement): Pick<ServerSetting, 'name' | 'values'> {
  if (!optionKeywords.includes(keyword)) return { name: keyword, values };
  return {
    name: unquoted(values[0])
      .toLowerCase()
      .replace(/^(server|dhcp)\./, ''),
    values: values.slice(1),
  };
}

function isList(values: readonly Token[]): boolean {
  return values.every(({ text }, at) => (at % 2 ? text === ',' : /^[\w.-]+$/.test(text)));
}

function listEdits(values: readonly Token[], hosts: ServerReplacements, content: string): Edit[] {
  const servers = replacedServers(
    values.flatMap(({ text }) => (text === ',' ? [] : text)),
    hosts,
  );
  return values.flatMap((token, at) => {
    // A comma belongs to the entry after it.
    const server = servers[Math.ceil(at / 2)];
    if (server === undefined) return removeToken(token, content);
    return token.text === ',' ? [] : replaceToken(token, server);
  });
}

/** In an expression, and so in the leases, an address is four bytes: a string if they are printable, else hexadecimal. */
function serverInExpression(name: string, token: Token, hosts: ServerReplacements): string {
  const encoded = (bytes: readonly number[]) => {
    const successor = hosts.get(bytes.join('.'));
    return successor && ipAsHex(successor).replace(/..\B/g, '$&:');
  };
  if (!isQuoted(token))
    return (
      replacementAddress(token.text, hosts) ??
      token.text.replace(
        /\b[\da-f]{1,2}(?::[\da-f]{1,2}){3}\b/gi,
        (hex) => encoded(hex.split(':').map((byte) => Number.parseInt(byte, 16))) ?? hex,
      )
    );
  const text = unquoted(token);
  const replaced = replaceUrlServers(name, replaceListedServers(text, hosts), hosts);
  return encoded([...Buffer.from(text, 'latin1')]) ?? (replaced === text ? token.text : `"${replaced}"`);
}

export function iscSubnet({ keyword, values: [net, , mask], open }: Statement): Network | undefined {
  const prefix = keyword === 'subnet' && open ? prefixLength(unquoted(mask)) : undefined;
  return prefix === undefined ? undefined : { ip: unquoted(net), prefix };
}

/** The subnets that neither have nor inherit a server identifier. */
export function iscMissingIds(files: ConfigFiles, identify: ServerIdLookup): MissingServerId[] {
  const statements = statementsOf(files);
  const own = statements.filter((one) => ['server-identifier', serverIdOption].includes(assignmentOf(one).name));
  // The global scope is `undefined`.
  const identified = new Set(own.map(({ parent }) => parent));
  for (const statement of statements) if (identified.has(statement.parent)) identified.add(statement);
  return statements.flatMap((statement) => {
    const subnet = identified.has(statement) ? undefined : iscSubnet(statement);
    const identifier = subnet && identify(subnet);
    if (!subnet || !identifier || !statement.open) return [];
    return { subnet, edit: insertAfter(statement.open, `\n    server-identifier ${identifier};`) };
  });
}

/** The addresses of both partners in each `failover peer`. */
export function iscFailoverPeers(statements: readonly Statement[]): Token[] {
  return statements
    .filter(({ parent, keyword }) => parent?.keyword === 'failover' && ['address', 'peer'].includes(keyword))
    .flatMap(({ values }) => values.slice(-1));
}
