import { type ConfigFiles, statementsOf } from '../../../host/files/config-files';
import type { Statement } from '../../../host/files/config-statements';
import { type Edit, removeToken, replaceToken, unquoted } from '../../../host/files/config-tokens';
import { isIPv4, type Network, sameNetwork } from '../../../host/network/ip-address';
import type { ServerReplacements } from '../../../xcat/references/replace-servers';
import type { ServerSetting } from '../data/settings';
import { parseBindNetwork } from './named-conf';

// The addresses on which named listens and from which it sends. Other address lists belong to the administrator.

export const sourceOptions = ['notify-source', 'transfer-source', 'query-source'];
/** Their values are names of files, keys and the like. */
const namingKeywords = ['include', 'file', 'key', 'keys', 'secret', 'zone', 'view', 'acl'];

/** Like a SettingsReader. `listener` returns the address that replaces one in a listen-on list. An excluded address stays. */
export function namedSettings(
  files: ConfigFiles,
  hosts: ServerReplacements,
  listener: (ip: string, list: Statement) => string | undefined,
): ServerSetting[] {
  return statementsOf(files).flatMap(({ first, keyword, values, parent }): ServerSetting[] => {
    if (parent?.keyword === 'listen-on' && isIPv4(keyword))
      return [{ name: parent.keyword, values: [], edits: replaceToken(first, listener(keyword, parent) ?? keyword) }];
    if (namingKeywords.includes(keyword)) return [];
    const sources = sourceOptions.includes(keyword) ? values : [];
    const edits = sources.flatMap((value) => replaceToken(value, hosts.get(value.text) ?? value.text));
    if (/^[a-z]/.test(keyword)) return [{ name: keyword, values, edits }];
    const list = [parent, parent?.parent].find((outer) => /^[a-z]/.test(outer?.keyword ?? ''));
    return [{ name: list?.keyword ?? 'a list', values: [first, ...values], edits }];
  });
}

/** Leaves each virtual address once in a listen-on list: it may have taken the place of a host's address beside it. */
export function dedupeListeners({ body }: Statement, virtual: readonly Network[], files: ConfigFiles): Edit[] {
  return virtual
    .flatMap(({ ip }) => body.filter(({ keyword }) => keyword === ip).slice(1))
    .flatMap(({ first, last = first }) =>
      [first, last].map((token) => removeToken(token, files.get(token.path) ?? '')),
    );
}

/** Returns the entries missing from a listen-on list: the main address, the chosen ones, and those in networks where named listens. */
export function missingListeners(list: Statement, virtual: readonly Network[], chosen: readonly Network[]): string[] {
  if (!/^(port 53)?$/i.test(list.values.map(unquoted).join(' '))) return [];
  const isServed = ({ ip, prefix }: Network) =>
    chosen.some((one) => one.ip === ip) || list.body.some(({ keyword }) => sameNetwork(keyword, ip, prefix));
  return virtual
    .filter((one, index) => (index === 0 || isServed(one)) && !surelyAdmits(list, one.ip))
    .map(({ ip }) => `${ip};`);
}

/** The first entry that matches decides. An ACL or a nested list may exclude the address. */
function surelyAdmits({ body }: Statement, address: string): boolean {
  for (const { keyword, first, values } of body) {
    const isNegated = keyword === '!';
    const entry = unquoted(isNegated ? values[0] : first).toLowerCase();
    const { ip, prefix } = parseBindNetwork(entry);
    if (!isIPv4(ip)) return !isNegated && ['any', 'localhost', 'localnets'].includes(entry);
    if (sameNetwork(ip, address, prefix)) return !isNegated;
  }
  return false;
}
