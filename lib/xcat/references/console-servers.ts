import { wordsOf } from '../../ocf/parameters';
import type { AttributeChange } from '../tables';
import { type Addressing, isManagementNode } from './addressing';
import { xcatNodes } from './noderes-defaults';
import { enabledRows, type TableRows } from './rows';

// With goconserver, rcons connects directly only if nodehm.conserver is empty or exactly the host name. For any other value, a virtual
// address too, it logs in by ssh, and xCAT does not authorise root's key on the management node. Empty means the management node to all of
// xCAT's commands, whichever host that is.

/** An expression of xCAT's whose result is empty. Unlike an empty cell, it hides the values of the node's groups. */
const noServer = '/.*//';

/** Returns the changes that clear nodehm.conserver where it names the management node in a way that rcons does not recognise. */
export function consoleServerChanges(tables: TableRows, addressing: Addressing): AttributeChange[] {
  const { hostName, virtualNames } = addressing;
  const isOwn = (host: string) => isManagementNode(host, addressing) || virtualNames.includes(host.toLowerCase());
  const works = (server: string) => server === noServer || server === hostName;
  const servers = new Map(
    enabledRows(tables, 'nodehm').flatMap(({ node = '', conserver }) =>
      conserver ? [[node, conserver] as const] : [],
    ),
  );
  const wrong = new Map([...servers].filter(([, server]) => !works(server) && wordsOf(server).every(isOwn)));
  if (wrong.size === 0) return [];
  const overriding = new Set<string>();
  for (const { name, groups } of xcatNodes(tables, addressing)) {
    const [used = '', ...hidden] = [name, ...groups].filter((key) => servers.has(key));
    const inherited = servers.get(hidden.find((key) => !wrong.has(key)) ?? '');
    if (inherited !== undefined && !works(inherited)) overriding.add(used);
  }
  return [...wrong].map(([object, found]) => {
    return { table: 'nodehm', object, attribute: 'conserver', found, wanted: overriding.has(object) ? noServer : '' };
  });
}
