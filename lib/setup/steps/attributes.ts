import { existsSync } from 'node:fs';
import { databaseFor } from '../../database/engines';
import { corosyncNodes } from '../../host/corosync';
import { namesIn } from '../../host/files/localfile';
import { readHosts } from '../../host/names/hosts-file';
import { namesOfHosts } from '../../host/names/nameservice';
import { staticHostname } from '../../host/names/static-hostname';
import { heldAddresses } from '../../host/network/addresses';
import { sameNetwork } from '../../host/network/ipaddress';
import { releaseUnits } from '../../host/programs/ownedunits';
import { run } from '../../host/programs/run';
import { Deadline } from '../../ocf/deadline';
import { messageOf } from '../../ocf/failure';
import { startXcatd } from '../../site/local-services';
import { make, readTable } from '../../xcat/client';
import { cfglocFile } from '../../xcat/data/cfgloc';
import {
  assignment,
  changeAttribute,
  missingMaster,
  type WrongAttribute,
  wrongServers,
  wrongSiteAttributes,
  wrongTftpServers,
} from '../../xcat/tables';
import { checkOldTables, restoreOldTables } from '../oldtables';
import { Finding, type RemovalContext, type RemovalStep, type Step } from '../step';
import { needsActivation } from './activation';
import { useLocalhost } from './database';

const limitMs = 120_000;
const lookMs = 15_000;
/** Where mknb puts what unknown nodes boot. */
const discovery = '/tftpboot/xcat';

/** The virtual address in these attributes, and wherever else a server of networks and nodes is an address of this node. */
export const attributes: Step = {
  id: 'attributes',
  name: "xCAT's site and network attributes",
  title: ({ address }) => `site.master, site.nameservers and networks.tftpserver are ${address.ip}`,

  async check(context) {
    if (context.mode === 'join') return Finding.unneeded('they are in the shared data');
    if (context.journal.isDone('attributes') || !needsActivation(context)) return Finding.done('set by an earlier run');
    const { ip } = context.address;
    // Where this node's own xCAT does not answer, the one on the copy will.
    const wrong = context.inventory && (await wrongAttributes(ip, Deadline.in(lookMs)).catch(() => undefined));
    if (wrong === undefined) {
      return Finding.todo(
        `if needed: chdef -t site master=${ip} nameservers=${ip}; chdef -t network -o NAME tftpserver=${ip}`,
      );
    }
    return wrong.length === 0 ? Finding.done(`all are set to ${ip}`) : Finding.todo(...wrong.map(described));
  },

  async run({ context, progress, warn }) {
    for (const one of await wrongAttributes(context.address.ip)) {
      progress(described(one));
      await changeAttribute(one, one.wanted, Deadline.in(limitMs));
    }
    await renewDiscovery(warn);
    await reportBootFiles(context.address.ip, warn);
    const still = await wrongAttributes(context.address.ip);
    if (still.length > 0) throw new Error(`xCAT did not apply: ${still.map(described).join('; ')}`);
  },
};

/** The discovery image contacts the address that site.master had when it was made. Never throws. */
async function renewDiscovery(warn: (text: string) => void): Promise<void> {
  const kernel = 'genesis.kernel.';
  const names = namesIn(discovery);
  for (const name of names.filter((each) => each.startsWith(kernel))) {
    const command = ['mknb', name.slice(kernel.length), '-c'];
    const advice = `run ${command.join(' ')} on the management node, or new nodes will try to reach the old address`;
    await make(command, Deadline.in(limitMs)).catch((error: unknown) => warn(`${messageOf(error)}; ${advice}`));
  }
}

/** Where nodeset puts what nodes boot and install from. */
const bootFiles = ['/tftpboot/boot/grub2', '/tftpboot/petitboot', '/tftpboot/xcat/xnba/nodes', '/install/autoinst'];

/** nodeset has written this node's own address into files, and only nodeset exchanges it. Never throws. */
async function reportBootFiles(ip: string, warn: (text: string) => void): Promise<void> {
  const held = await heldAddresses(Deadline.in(lookMs)).catch(() => []);
  const own = held.filter((other) => other.ip !== ip && other.nic !== 'lo');
  const words = own.flatMap((other) => ['-e', other.ip]);
  const places = bootFiles.filter((directory) => existsSync(directory));
  if (words.length === 0 || places.length === 0) return;
  const args = ['--recursive', '--files-with-matches', '--fixed-strings', '--word-regexp', ...words, '--', ...places];
  const found = (await run('grep', args, { timeoutMs: limitMs })).stdout.split('\n').filter(Boolean);
  if (found.length === 0) return;
  warn(
    `boot or install files contain this host's own address, such as ${found[0]} (${found.length} in total): before the first failover, set xcatmaster for those nodes if it is empty, and run nodeset for them again`,
  );
}

/**
 * The attributes in xCAT's tables that should be `ip` and are not, or that are one of `others`, this node's other addresses unless
 * given. @throws Failure `xcat-table`.
 */
async function wrongAttributes(
  ip: string,
  deadline = Deadline.in(limitMs),
  others?: readonly string[],
): Promise<WrongAttribute[]> {
  const held = await heldAddresses(deadline);
  const nodes = [...corosyncNodes().map(({ name }) => name), staticHostname()];
  const names = namesOfHosts(
    readHosts(),
    nodes.flatMap((name) => name || []),
    held,
    ip,
  );
  const stay = others ?? [...held.map((other) => other.ip).filter((other) => other !== ip), ...names];
  const networks = await readTable('networks', deadline);
  const noderes = await readTable('noderes', deadline);
  return [
    ...wrongSiteAttributes(await readTable('site', deadline), noderes, ip, stay),
    ...wrongTftpServers(networks, ip, stay),
    ...wrongServers(networks, noderes, ip, stay),
    ...(others === undefined ? missingMaster(networks, noderes, await readTable('hosts', deadline), ip, stay) : []),
  ];
}

function described(wrong: WrongAttribute): string {
  const { table, object, attribute, found, wanted } = wrong;
  const now = `(now ${found || 'empty'})`;
  if (table === 'noderes') return `chtab node=${object} noderes.${attribute}=${wanted} ${now}`;
  const what = table === 'site' ? '-t site' : `-t network -o ${object}`;
  return `chdef ${what} ${assignment(wrong)} ${now}`;
}

/** Makes xCAT use this node's own data and address again, wherever the virtual address was set. */
export const ownXcat: RemovalStep = {
  id: 'own-xcat',
  title: ({ node, ip }) => `xCAT uses the address of ${node} instead of ${ip}`,

  async check(context) {
    if (!context.takesData) return checkOldTables(context);
    const own = await ownAddress(context);
    if (own === undefined) {
      return Finding.impossible(`${context.node} has no address of its own in the network of ${context.ip}: add one`);
    }
    const { database } = context;
    const reached = [
      `grant xCAT access to ${database} at localhost instead of ${context.ip}`,
      `${cfglocFile}: host=localhost`,
    ];
    return Finding.todo(
      ...(database === 'sqlite' ? [] : reached),
      'start xcatd',
      `site.master, site.nameservers and servers of networks: ${own}`,
    );
  },

  async run({ context, progress, warn }) {
    if (!context.takesData) return restoreOldTables(context, progress);
    const { database, ip } = context;
    await useLocalhost(context, progress);
    progress('starting xcatd');
    await startXcatd(database);
    const own = (await ownAddress(context)) ?? '';
    for (const one of await wrongAttributes(own, undefined, [ip])) {
      progress(`${one.attribute}=${one.wanted}`);
      await changeAttribute(one, one.wanted, Deadline.in(limitMs));
    }
    await renewDiscovery(warn);
    // It was started under the cluster's settings; systemd controls it from now on.
    await releaseUnits(databaseFor(database).runningUnits(), Deadline.in(lookMs));
  },
};

async function ownAddress({ ip }: RemovalContext): Promise<string | undefined> {
  const held = await heldAddresses(Deadline.in(lookMs));
  return held.find((other) => other.ip !== ip && sameNetwork(other.ip, ip, other.prefix))?.ip;
}
