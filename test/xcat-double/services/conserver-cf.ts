import type { Database } from '../database/database';
import { localAddresses, shortHostname } from '../system/addresses';
import { run } from '../system/run';

/** A node's console and the method to reach it. */
export interface NodeConsole {
  readonly node: string;
  readonly method: string;
}

/** The nodes that have a console (nodehm.cons). */
export async function consoles(database: Database): Promise<NodeConsole[]> {
  const rows = (await database.rows('nodehm')).filter((row) => row.cons);
  return rows.map((row) => ({ node: row.node ?? '', method: row.cons ?? '' }));
}

const config = `config * {
  sslrequired yes;
  sslcacertificatefile /etc/xcat/cert/ca.pem;
  sslcredentials /etc/xcat/cert/server-cred.pem;
}
`;

const defaults = `default * {
  logfile /var/log/consoles/&;
  timestamp 1lab;
  rw *;
  master localhost;
}
`;

/** The text of /etc/conserver.cf. Of the one that was `found`, the access block and xCAT's own consoles are replaced. */
export async function conserverCf(master: string, nodes: readonly NodeConsole[], found: string): Promise<string> {
  const kept = found.replace(/^#xCAT BEGIN [\s\S]*?^#xCAT END .*\n|^access \*[^}]*\}\n/gm, '');
  return [
    kept.includes('config * {') ? '' : config,
    await access(master),
    kept.includes('default * {') ? '' : defaults,
    kept,
    ...nodes.map(consoleStatement),
  ].join('');
}

/** It trusts this node by every address and name it has, and the management node. */
async function access(master: string): Promise<string> {
  const own = localAddresses()
    .map((local) => local.address)
    .filter((address) => address !== master);
  const names = ['localhost', shortHostname(), await nameOf(master)];
  const trusted = [...new Set([...own, ...names])].filter(Boolean).join(',');
  return `access * {\n  trusted 127.0.0.1;\n  trusted ${master};\n  trusted ${trusted};\n}\n`;
}

function consoleStatement({ node, method }: NodeConsole): string {
  const exec = `/opt/xcat/share/xcat/cons/${method} ${node}`;
  return `#xCAT BEGIN ${node} CONS\nconsole ${node} {\n  type exec;\n  exec ${exec};\n}\n#xCAT END ${node} CONS\n`;
}

async function nameOf(address: string): Promise<string> {
  const found = await run('getent', ['hosts', address], { timeout: 5000 });
  return found.code === 0 ? (found.stdout.trim().split(/\s+/)[1]?.replace(/\..*/, '') ?? '') : '';
}
