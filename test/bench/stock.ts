import { execFileSync } from 'node:child_process';
import { existsSync, lstatSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Site } from '../cluster/support/site';
import type { LabNode } from '../lab';

/** What all ids of the stock group begin with. */
export const stockPrefix = 'stock-';
export const stockGroup = 'g-stock';

/** Puts a node's own directory aside while a link to the shared one stands in its place. */
const backupSuffix = '.stock';

/** The files of DNS and DHCP, which a site with stock agents synchronises by hand. */
const configuration = ['/etc/bind', '/var/lib/bind', '/etc/dhcp', '/var/lib/dhcp', '/etc/default/isc-dhcp-server'];
const archive = '/shared/stock-configuration.tar';

/**
 * What a site without xcatha would register for the same management node, on SQLite: agents that come with the cluster, and
 * systemd's units. Not started: its address would be taken for the other group's.
 */
export function stockConfiguration(
  { directory, engine, lab, names }: Site,
  unitNames: readonly string[] = ['xcatd', names.named, names.dhcpd],
): string {
  const address = primitive('vip', 'class="ocf" provider="heartbeat" type="IPaddr2"', '10s', {
    ip: lab.vip,
    cidr_netmask: '24',
  });
  const links = engine.paths.map((link, index) =>
    primitive(`link${index}`, 'class="ocf" provider="heartbeat" type="symlink"', '15s', {
      link,
      target: `${directory}${link}`,
      backup_suffix: backupSuffix,
    }),
  );
  const units = unitNames.map((unit) => primitive(unit, `class="systemd" type="${unit}"`, '30s', {}));
  const meta = nvpairs('meta_attributes', `${stockGroup}-meta`, {
    'target-role': 'Stopped',
    'resource-stickiness': '1',
  });
  return `<configuration><resources>
    <group id="${stockGroup}">${meta}${[address, ...links, ...units].join('')}</group>
  </resources></configuration>`;
}

function primitive(name: string, type: string, interval: string, parameters: Readonly<Record<string, string>>): string {
  const id = `${stockPrefix}${name}`;
  const operations = [
    ['start', '0', '600s'],
    ['stop', '0', '100s'],
    ['monitor', interval, '100s'],
  ].map(
    ([action, every, timeout]) =>
      `<op id="${id}-${action}" name="${action}" interval="${every}" timeout="${timeout}"/>`,
  );
  const attributes = nvpairs('instance_attributes', `${id}-parameters`, parameters);
  return `<primitive id="${id}" ${type}>${attributes}<operations>${operations.join('')}</operations></primitive>`;
}

function nvpairs(element: string, id: string, values: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(values).map(
    ([name, value]) => `<nvpair id="${id}-${name}" name="${name}" value="${value}"/>`,
  );
  return `<${element} id="${id}">${pairs.join('')}</${element}>`;
}

/** Saves the active node's DNS and DHCP files. */
export async function keepConfiguration(active: LabNode): Promise<void> {
  await active.run(['tar', '--create', `--file=${archive}`, ...configuration]);
}

/** Installs the saved files on a node. */
export async function placeConfiguration(node: LabNode): Promise<void> {
  await node.run(['tar', '--extract', '--recursive-unlink', '--directory=/', `--file=${archive}`]);
}

/**
 * Removes the links that a power cut has left on a node's disk: found at the next boot, they would be taken for resources that
 * run on two nodes. The node is off.
 */
export function removeLinks(node: LabNode, { engine }: Site): void {
  for (const path of engine.paths.map((link) => join(node.root, link))) {
    if (!lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink()) continue;
    rmSync(path);
    if (existsSync(`${path}${backupSuffix}`)) execFileSync('mv', [`${path}${backupSuffix}`, path]);
  }
}
