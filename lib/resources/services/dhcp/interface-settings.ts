import { findChild, parseStatements } from '../../../host/files/config-statements';
import {
  type Edit,
  insertAfter,
  isQuoted,
  removeToken,
  replaceQuoted,
  replaceToken,
  tokenize,
  unquoted,
} from '../../../host/files/config-tokens';
import type { Network } from '../../../host/network/ip-address';
import { isKeaText, type KeaValue, keaOutline, keaSubnet, memberText } from './kea-conf';

// Where the files of ISC dhcpd and Kea name interfaces.

export interface InterfaceSetting {
  /** Identifies the setting, also after makedhcp has rewritten the file. */
  readonly id: string;
  readonly isList: boolean;
  readonly subnet?: Network | undefined;
  /** In Kea's list, an interface may be followed by /ADDRESS. */
  readonly entries: readonly string[];
  readonly edit: (entries: readonly string[]) => Edit[];
}

export function interfaceSettings(text: string): InterfaceSetting[] {
  return isKeaText(text) ? keaInterfaces(text) : [...shellVariables(text), ...sharedNetworks(text)];
}

const assignment = /^[ \t]*(?:export[ \t]+)?(INTERFACES\w*|DHCPD6?_INTERFACE|DHCPDARGS)=("[^"]*"|'[^']*'|[^\s;]*)/gm;

function shellVariables(content: string): InterfaceSetting[] {
  return [...content.matchAll(assignment)].map(({ 0: whole, 1: id = '', 2: text = '', index }) => {
    const end = index + whole.length;
    const value = { text, path: '', start: end - text.length, end };
    const quote = text.startsWith("'") ? "'" : '"';
    return {
      id,
      isList: true,
      entries: text.match(/[^\s"'\\]+/g) ?? [],
      edit: (entries) => replaceToken(value, quote + entries.join(' ') + quote),
    };
  });
}

/** makedhcp names a shared network after its interface, and finds its end by a comment. To dhcpd the name is only a label. */
function sharedNetworks(content: string): InterfaceSetting[] {
  return [...parseStatements(tokenize(content))].flatMap((network) => {
    const { first, values, last } = network;
    const [keyword, label] = [first, ...values].slice(-2);
    if (keyword?.text.toLowerCase() !== 'shared-network' || !label || !last) return [];
    const mark = ` # ${label.text} nic_end`;
    const marks = content.startsWith(mark, last.end) ? [{ ...last, start: last.end, end: last.end + mark.length }] : [];
    return {
      id: `shared-network ${unquoted(findChild(network, 'subnet')?.values[0] ?? label)}`,
      isList: false,
      entries: [label.text],
      edit: ([text = label.text]) => [
        ...replaceToken(label, text),
        ...marks.flatMap((one) => replaceToken(one, ` # ${text} nic_end`)),
      ],
    };
  });
}

function keaInterfaces(content: string): InterfaceSetting[] {
  return keaOutline(new Map([['', content]])).flatMap((value): InterfaceSetting[] => {
    const { key, token, parent, children } = value;
    if (key === 'interfaces' && token.text === '[') {
      const entries = children.map((child) => unquoted(child.token));
      return [{ id: key, isList: true, entries, edit: (wanted) => listEdits(value, wanted, content) }];
    }
    if (key !== 'interface' || !isQuoted(token)) return [];
    const id = `interface ${memberText(parent, 'subnet') || memberText(parent, 'name')}`;
    const entries = [unquoted(token)].filter(Boolean);
    // Kea takes an empty name for none.
    return [
      { id, isList: false, subnet: keaSubnet(parent), entries, edit: ([name = '']) => replaceQuoted(token, name) },
    ];
  });
}

/** Writes the entries into the places that the list has, so that its layout and comments stay. */
export function listEdits({ token: open, children }: KeaValue, entries: readonly string[], content: string): Edit[] {
  const wanted = entries.map((entry) => (entry.startsWith('<?') ? entry : `"${entry}"`));
  if (children.length === 0) return [insertAfter(open, wanted.join(', '))];
  return children.flatMap(({ token, comma }, at) => {
    const { start } = removeToken(token, content);
    const lineEnd = ['\r\n', '\n'].find((end) => content.endsWith(end, start)) ?? '';
    const commas = comma && at >= wanted.length - 1 ? [removeToken(comma, content)] : [];
    if (at >= wanted.length) {
      const isWholeLine = /[\r\n]/.test(content[(comma ?? token).end] ?? '');
      return [{ ...token, start: isWholeLine ? start - lineEnd.length : start, text: '' }, ...commas];
    }
    const separator = `,${lineEnd + content.slice(start, token.start) || ' '}`;
    const texts = wanted.slice(at, at === children.length - 1 ? undefined : at + 1);
    return [...replaceToken(token, texts.join(separator)), ...commas];
  });
}
