import { existsSync, readFileSync } from 'node:fs';
import { siteValue, siteValues } from '../database/site';
import { chooseBackend } from '../services/dhcp-backend';
import { iscServer } from '../services/dhcp-isc';
import { keaServer } from '../services/dhcp-kea';
import {
  guessedInterfaces,
  hasForeignGateway,
  namedInterfaces,
  relayedSubnets,
  servedSubnets,
} from '../services/dhcp-networks';
import type { DhcpHost, DhcpServer } from '../services/dhcp-server';
import { sharedSecret } from '../services/omapi-key';
import { localAddresses, resolve } from '../system/addresses';
import { readOsRelease } from '../system/os-release';
import { pause, work } from '../system/pause';
import { attributeReader, serverAddress } from './boot-attributes';
import type { Context } from './command';
import { versionLine } from './lsxcatd';
import { expandNoderange, InvalidNoderange } from './noderange';

/** The run time of the real command, apart from sending hosts to the server (ms). */
const REST_OF_HOSTS = 1000;
/** The additional time per host (ms). */
const PER_HOST = 3;

/**
 * `makedhcp -n | -a | noderange | -q noderange | -d noderange`: the DHCP server's configuration and its hosts. The server is
 * ISC's or Kea, as site.dhcpbackend says.
 */
export async function makeDhcp(context: Context): Promise<void> {
  const site = await siteValues(context.database);
  const isInstalled = (program: string) => Bun.which(program, { PATH: '/usr/sbin:/usr/bin:/sbin:/bin' }) !== null;
  // Up to 2.17, xCAT knows only ISC's.
  const requested = /^Version 2\.1[0-7]\./.test(versionLine()) ? 'isc' : (site.get('dhcpbackend') ?? '');
  const backend = chooseBackend(requested, readOsRelease(), isInstalled);
  const secret = await sharedSecret(context.database);
  const server = backend === 'kea' ? keaServer(secret) : iscServer(secret);
  if (context.args.includes('-n')) return makeConfiguration(context, site, backend, server);
  try {
    await manageHosts(context, server);
  } catch (error) {
    if (!(error instanceof InvalidNoderange)) throw error;
    context.output.plainError(error.message);
  }
}

async function makeConfiguration(
  { database, output }: Context,
  site: ReadonlyMap<string, string>,
  backend: 'isc' | 'kea',
  server: DhcpServer,
): Promise<void> {
  const networks = await database.rows('networks');
  const forwards = readFileSync('/proc/sys/net/ipv4/ip_forward', 'utf8').trim() === '1';
  const node = { addresses: localAddresses(), forwards };
  const isHere = async (host: string) => {
    const ip = await resolve(host);
    return node.addresses.some(({ address }) => address === ip);
  };
  const named = await namedInterfaces(site.get('dhcpinterfaces') ?? '', isHere);
  const interfaces = named.length > 0 ? named : guessedInterfaces(backend, networks, node);
  if (backend === 'kea' && interfaces.length === 0) {
    const advice = 'Set site.dhcpinterfaces to the intended provisioning interface.';
    throw new Error(`Unable to infer local Kea DHCP interfaces. ${advice}`);
  }
  const relayed = backend === 'kea' ? relayedSubnets(networks, site) : [];
  const subnets = [...servedSubnets(networks, site, interfaces, node), ...relayed];
  for (const { network } of subnets) {
    if (network.dynamicrange) continue;
    const advice = 'If hardware discovery is being used, a dynamic range is required.';
    output.warning(`No dynamic range specified for ${network.net}. ${advice}`);
  }
  for (const { network } of subnets.filter((subnet) => hasForeignGateway(subnet.network))) {
    const place = `${network.net}/${network.mask}`;
    output.error(`Specified gateway ${network.gateway} is not valid for ${place}, must be on same network`);
  }
  const setup = {
    domain: site.get('domain') ?? '',
    leaseTime: site.get('dhcplease') || '43200',
    timezone: site.get('timezone') || 'Universal',
    subnets,
  };
  await server.configure(setup, output, named);
}

async function manageHosts({ args, database, output }: Context, server: DhcpServer): Promise<void> {
  const range = args.find((arg) => !arg.startsWith('-'));
  const macs = new Map((await database.rows('mac')).map((row) => [row.node ?? '', row.mac ?? '']));
  const nodes = range === undefined ? [...macs.keys()] : await expandNoderange(database, range);
  await server.mustRun();
  if (args.includes('-q')) {
    const answers = await server.lookUp(nodes);
    nodes.forEach((node, index) => {
      const { address, mac = '' } = answers[index] ?? {};
      if (address) output.data(`${node}: ip-address = ${address}, hardware-address = ${mac}`);
    });
    return;
  }
  const known = nodes.filter((node) => macs.get(node));
  if (known.length === 0) return;
  await pause(REST_OF_HOSTS);
  work(PER_HOST * known.length);
  if (args.includes('-d')) return server.remove(known);
  const hosts: DhcpHost[] = [];
  const attributes = await attributeReader(database);
  const hasXnba = existsSync(`${(await siteValue(database, 'tftpdir')) || '/tftpboot'}/xcat/xnba.kpxe`);
  for (const name of known) {
    const { netboot = '', currstate = '', tftpserver, xcatmaster } = attributes(name);
    const boot = {
      netboot: hasXnba || netboot === 'ipxe' ? netboot : '',
      state: currstate,
      nextServer: await serverAddress(tftpserver, xcatmaster),
    };
    // A mac may be given as "mac!name|mac!name": the first is the node's own.
    hosts.push({ name, mac: macs.get(name)?.split(/[|!]/)[0] ?? '', address: await resolve(name), ...boot });
  }
  await server.put(hosts);
}
