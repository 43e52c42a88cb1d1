import { type ConfigFiles, configTokens } from '../../../host/files/config-files';
import {
  type Edit,
  endOfList,
  insertAfter,
  isQuoted,
  replaceQuoted,
  type Token,
  tokenize,
  unquoted,
} from '../../../host/files/config-tokens';
import type { Network } from '../../../host/network/ip-address';
import type { ServerReplacements } from '../../../xcat/references/replace-servers';
import { replacementAddress, type ServerSetting } from '../data/settings';
import {
  type MissingServerId,
  optionNames,
  replaceListedServers,
  replaceUrlServers,
  type ServerIdLookup,
  serverIdOption,
  serverOptionNames,
} from './options';

// Kea's configuration: JSON with comments and includes.

/** An object, a list or a scalar. */
export interface KeaValue {
  /** The scalar, or the opening bracket. */
  readonly token: Token;
  /** The entries of a list have the key of the list. */
  readonly key: string;
  readonly parent: KeaValue | undefined;
  readonly children: KeaValue[];
  /** The comma after it. */
  comma?: Token;
}

/** Kea does not interpret what is below these keys. */
const noteKeys = ['user-context', 'comment'];
const serverKeys = ['next-server', 'server-hostname', 'server-ip', 'sender-ip', 'http-host'];
const clientSettings = ['ip-address', 'hostname', 'host-name', 'hw-address', 'client-id', 'pool', 'subnet'];

export function isKeaText(text: string): boolean {
  const [first] = tokenize(text);
  return /^[{["<]/.test(first?.text ?? '');
}

/** The lists that have entries for each compute node. They are nearly all of a large site's file. */
const nodeLists = ['"reservations"', '"client-classes"'];

/** Gets the text of such a list, and its key with the quotes. */
type ListFilter = (list: string, key: string) => boolean;

/**
 * The values at all depths, in the order of the text, without the site's notes. Syntax errors are left to Kea's checker. A list of
 * reservations or classes may be returned empty unless `isNeeded` accepts it.
 */
export function keaValues(files: ConfigFiles, isNeeded?: ListFilter): KeaValue[] {
  const [only] = files;
  if (!isNeeded || !only || files.size > 1) return valuesIn(configTokens(files));
  const [path, text] = only;
  return valuesIn(neededTokens(text, path, isNeeded));
}

/** Like keaValues, for what concerns neither reservations nor classes. */
export function keaOutline(files: ConfigFiles): KeaValue[] {
  return keaValues(files, () => false);
}

/** Like keaValues for one text, with the lists of reservations empty. */
export function keaValuesWithoutReservations(text: string): KeaValue[] {
  return keaValues(new Map([['', text]]), (_list, key) => key !== '"reservations"');
}

function* neededTokens(text: string, path: string, isNeeded: ListFilter): Generator<Token> {
  for (let from: number | undefined = 0; from !== undefined;) from = yield* tokensUntilSkip(text, path, from, isNeeded);
}

/** Yields the tokens from `offset` to the start of a list that is not needed, and returns where that ends. */
function* tokensUntilSkip(
  text: string,
  path: string,
  offset: number,
  isNeeded: ListFilter,
): Generator<Token, number | undefined> {
  let key = '';
  let colon = '';
  for (const token of tokenize(text.slice(offset))) {
    const after = offset + token.end;
    yield { text: token.text, path, start: offset + token.start, end: after };
    if (token.text === '[' && colon === ':' && nodeLists.includes(key)) {
      const end = endOfList(text, after);
      if (!isNeeded(text.slice(after, end), key)) return end;
    }
    key = colon;
    colon = token.text;
  }
  return undefined;
}

function valuesIn(tokens: Iterable<Token>): KeaValue[] {
  const values: KeaValue[] = [];
  let parent: KeaValue | undefined;
  let key: string | undefined;
  for (const token of tokens) {
    if (token.text === ':') {
      // The string before it was not a value.
      parent?.children.pop();
      key = unquoted(values.pop()?.token);
    } else if (token.text === ',') {
      const previous = parent?.children.at(-1);
      if (previous) previous.comma = token;
    } else if ('}]'.includes(token.text)) {
      parent = parent?.parent;
    } else {
      const value: KeaValue = { token, key: effectiveKey(key, parent), parent, children: [] };
      values.push(value);
      parent?.children.push(value);
      key = undefined;
      if ('{['.includes(token.text)) parent = value;
    }
  }
  return values.filter((value) => !noteKeys.includes(value.key));
}

/** An entry of a list has no key of its own and inherits that of the list. Everything inside a note inherits the note's key. */
function effectiveKey(ownKey: string | undefined, parent: KeaValue | undefined): string {
  const inherited = parent?.key ?? '';
  if (noteKeys.includes(inherited)) return inherited;
  return ownKey ?? inherited;
}

export function memberOf(object: KeaValue | undefined, key: string): KeaValue | undefined {
  return object?.token.text === '{' ? object.children.find((child) => child.key === key) : undefined;
}

/** The text of an object's member; empty if there is none. */
export function memberText(object: KeaValue | undefined, key: string): string {
  return unquoted(memberOf(object, key)?.token).replaceAll('\\/', '/');
}

/** The member `key` of all objects that have, or are in a list that has, the key `owner`. */
export function memberTokens(values: readonly KeaValue[], owner: string, key: string): Token[] {
  return values.flatMap((value) => (value.key === key && value.parent?.key === owner ? value.token : []));
}

/** A SettingsReader. */
export function* keaSettings(
  files: ConfigFiles,
  hosts: ServerReplacements,
  isNeeded?: (text: string) => boolean,
): Generator<ServerSetting> {
  for (const value of keaValues(files, isNeeded)) {
    const { token, key, parent } = value;
    if (!isQuoted(token)) continue;
    const name = key === 'data' ? nameOfOption(parent) : key;
    const describesClient = clientSettings.includes(name) && !isDnsServer(value) && parent?.key !== 'relay';
    if (describesClient) continue;
    yield { name, values: [token], edits: replaceQuoted(token, withServersReplaced(value, name, hosts)) };
  }
}

function isDnsServer({ key, parent }: KeaValue): boolean {
  return key === 'ip-address' && ['dns-servers', 'DhcpDdns'].includes(parent?.key ?? '');
}

/** The new text for the value of the setting or option `name`. */
function withServersReplaced(value: KeaValue, name: string, hosts: ServerReplacements): string {
  const { token, key } = value;
  const listsServers = isDnsServer(value) || serverOptionNames.has(name) || serverKeys.includes(key);
  let text = unquoted(token);
  if (listsServers) text = replaceListedServers(text, hosts);
  if (key === 'data' || key === 'boot-file-name') text = replaceUrlServers(name, text, hosts);
  if (key === 'interfaces') text = text.replace(/(?<=\/).+/, (ip) => replacementAddress(ip, hosts) ?? ip);
  return text;
}

function nameOfOption(option: KeaValue | undefined): string {
  const name = memberText(option, 'name');
  const code = memberText(option, 'code');
  const space = memberText(option, 'space');
  if (space !== '' && space !== 'dhcp4') return `${space}.${name || code}`;
  return optionNames[code] ?? (name || `option ${code}`);
}

/** The network of an object that is an IPv4 subnet. */
export function keaSubnet(object: KeaValue | undefined): Network | undefined {
  const [, ip, prefix] = /^\s*([\d.]+)\/(\d+)\s*$/.exec(memberText(object, 'subnet')) ?? [];
  return ip === undefined ? undefined : { ip, prefix: Number(prefix) };
}

/** The server identifier that a scope has or inherits. */
export function keaServerId(scope: KeaValue | undefined): string | undefined {
  if (!scope) return undefined;
  const option = memberOf(scope, 'option-data')?.children.find((one) => nameOfOption(one) === serverIdOption);
  return option ? memberText(option, 'data').trim() : keaServerId(scope.parent);
}

/** The subnets that neither have nor inherit a server identifier. */
export function keaMissingIds(files: ConfigFiles, identify: ServerIdLookup): MissingServerId[] {
  const values = keaOutline(files);
  const lists = values.filter(({ key, token }) => key === 'option-data' && token.text === '[');
  const own = lists.filter(({ children }) => children.some((option) => nameOfOption(option) === serverIdOption));
  const identified = new Set(own.flatMap(({ parent }) => parent ?? []));
  for (const value of values) if (value.parent && identified.has(value.parent)) identified.add(value);
  const wantedBy = (scope: KeaValue | undefined) => {
    const subnet = scope?.key === 'subnet4' && !identified.has(scope) ? keaSubnet(scope) : undefined;
    return subnet && identify(subnet);
  };
  // Several scopes may include the same list. It can take an identifier only if they all want the same.
  const placeOf = ({ token }: KeaValue) => `${token.path}:${token.start}`;
  const wanted = new Map<string, Set<string | undefined>>();
  for (const list of lists)
    wanted.set(placeOf(list), (wanted.get(placeOf(list)) ?? new Set<string | undefined>()).add(wantedBy(list.parent)));

  const addition = (scope: KeaValue, identifier: string): Edit | undefined => {
    const option = `{ "name": "${serverIdOption}", "data": "${identifier}" }`;
    const list = memberOf(scope, 'option-data');
    const network = memberOf(scope, 'subnet');
    if (!list) return network && insertAfter(network.token, `, "option-data": [ ${option} ]`);
    if (wanted.get(placeOf(list))?.size !== 1) return undefined;
    return insertAfter(list.token, ` ${option}${list.children.length > 0 ? ',' : ' '}`);
  };
  return values.flatMap((scope) => {
    const identifier = wantedBy(scope);
    const subnet = identifier && keaSubnet(scope);
    return subnet ? { subnet, edit: addition(scope, identifier) } : [];
  });
}
