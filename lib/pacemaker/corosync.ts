import { readLocalFile } from '../host/files/local-file';
import { textLines } from '../host/files/text-file';
import { Failure } from '../ocf/failure';
import { exemptFromMasking } from '../ocf/secrets';

export const corosyncConf = '/etc/corosync/corosync.conf';

/** A section of corosync.conf, such as `nodelist.node`, with its own keys. The text outside of all sections has the path ''. */
interface Section {
  readonly path: string;
  readonly values: Map<string, string>;
}

/** All sections, in the order of the file. As for corosync itself, letter case counts in keys, and the last value of a key wins. */
function parseSections(text: string): Section[] {
  const sections: Section[] = [{ path: '', values: new Map() }];
  const open = [...sections];
  for (const line of textLines(text).map((raw) => raw.replace(/(^|\s)#.*/, '').trim())) {
    const name = /^([\w.]+)[\s:]*\{$/.exec(line)?.[1];
    const [, key, value] = /^([\w.]+)\s*:\s*(.+)$/.exec(line) ?? [];
    if (name !== undefined) {
      const section = { path: pathBelow(open.at(-1), name), values: new Map<string, string>() };
      sections.push(section);
      open.push(section);
    } else if (key !== undefined && value !== undefined) open.at(-1)?.values.set(key, value);
    else if (line === '}' && open.length > 1) open.pop();
  }
  return sections;
}

function pathBelow(section: Section | undefined, name: string): string {
  return section?.path ? `${section.path}.${name}` : name;
}

/** The values that a corosync.conf gives a key such as `quorum.two_node`, in its order. */
export function corosyncValues(text: string, path: string): string[] {
  return parseSections(text).flatMap((section) =>
    [...section.values].flatMap(([key, value]) => (pathBelow(section, key) === path ? [value] : [])),
  );
}

/** The nodelist of a corosync.conf, usually this node's. */
export function corosyncNodes(text = readLocalFile(corosyncConf) ?? '') {
  return parseSections(text)
    .filter(({ path }) => path === 'nodelist.node')
    .map(({ values }) => ({ name: exemptFromMasking(values.get('name')), address: values.get('ring0_addr') }));
}

/** Each link of each node, with the node's address or name on it. */
export function corosyncLinks(text: string): { node: string; id: string; link: number; address: string }[] {
  return parseSections(text)
    .filter(({ path }) => path === 'nodelist.node')
    .flatMap(({ values }) =>
      [...values].flatMap(([key, address]) => {
        const link = /^ring(\d)_addr$/.exec(key)?.[1];
        const [node = '', id = ''] = [values.get('name'), values.get('nodeid')];
        return link === undefined ? [] : { node, id, link: Number(link), address };
      }),
    );
}

/** The addresses or names of all nodes on all rings. */
export function ringAddresses(text: string): string[] {
  return corosyncLinks(text).map(({ address }) => address);
}

/** Whether a corosync.conf configures a quorum device. An empty `device` section does not count. */
export function hasQuorumDevice(text: string): boolean {
  return corosyncValues(text, 'quorum.device.model').length > 0;
}

/**
 * Whether one of two nodes keeps the quorum when it loses the other. Corosync asks for a majority unless its configuration says otherwise
 * (votequorum(5)); crmsh and pcs write that by themselves.
 */
export function keepsQuorumAlone(text: string): boolean {
  return (
    corosyncNodes(text).length !== 2 || hasQuorumDevice(text) || corosyncValues(text, 'quorum.two_node').at(-1) === '1'
  );
}

/** Pacemaker calls a node that has no name in corosync.conf by its host name, which changes at a failover. */
export function missingNodeNames(text: string): { readonly evidence: string; readonly remedy: string } | undefined {
  const nodes = corosyncNodes(text);
  const unnamed = nodes
    .filter(({ name }) => name === undefined)
    .map(({ address }) => address ?? 'one without ring0_addr');
  if (nodes.length > 0 && unnamed.length === 0) return undefined;
  return {
    evidence:
      nodes.length === 0
        ? `${corosyncConf} has no nodelist`
        : `the nodelist of ${corosyncConf} gives no name to ${unnamed.join(', ')}`,
    remedy:
      'Pacemaker would use host names, which change at a failover; add "name: NODE" to each node there, on all nodes, and restart the cluster',
  };
}

/** @throws Failure `nodes-unnamed`. */
export function requireNodeNames(text: string): void {
  const missing = missingNodeNames(text);
  if (missing) throw new Failure('nodes-unnamed', `${missing.evidence}: ${missing.remedy}`);
}
