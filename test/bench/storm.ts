import { setTimeout as sleep } from 'node:timers/promises';
import { defineImage, provision } from '../cluster/sites/diskless-image';
import type { Site } from '../cluster/support/site';
import { ComputeNodes } from '../compute-node';
import { type BootService, bootServices, type Probe } from '../compute-node/probe';
import { bmcAddress } from '../lab/bmc';
import { network } from '../lab/network';
import { waitUntil } from '../lab/processes';
import { removeArbiter } from './cluster-settings';
import { memoryMs } from './compute-nodes';
import { moveAndPowerCut, prepareEvent } from './events';
import { limit, switchGroups, whereStarted } from './groups';
import { confirmedOff, type Pair } from './pairs';
import { crashes, type Event, type Side } from './results';
import { keepConfiguration } from './stock';
import { causes, explainHang, type Storm } from './storm-report';
import { compareNames, namedNodes, recordPowerOn } from './stuck-boots';
import type { Extent } from './takeovers';
import { secondsWithout } from './watch';

const takenAddresses = [network.vip, bmcAddress(0), bmcAddress(1)];
const freeAddresses = Array.from({ length: 220 }, (_, index) => `10.88.0.${index + 20}`).filter(
  (address) => !takenAddresses.includes(address),
);

/** Every second node boots with pxelinux, all by tftp; the others with iPXE, by http. */
const stormNodes = freeAddresses.slice(0, 200).map((address, index) => ({
  name: `n${index + 1}`,
  address,
  mac: `52:54:00:00:01:${index.toString(16).padStart(2, '0')}`,
  netboot: index % 2 === 0 ? 'ipxe' : 'pxe',
}));

/** A file that fits into the client's socket buffer would be sent at once, however slowly the client reads. */
const httpImage = { name: 'diskless-http', directory: '/install/netboot/diskless-http', size: '1M' };

/**
 * A node is switched on every 100 ms, works for 3 times 1.5 s by itself, and needs a second each for its kernel and its initrd. So the
 * takeover after 8 s meets nodes at every step.
 */
const schedule = { intervalMs: 100, pauseMs: 1500, transferMs: 1000, takeoverAfterMs: 8000, limitMs: 180_000 };

const probeIntervalMs = 100;
const probeFile = 'probe';

/** Makes the first host a management node in production, whose nodes boot a diskless image. */
export async function defineStormNodes(site: Site): Promise<void> {
  const node = site.lab.node('mn1');
  const tables: Readonly<Record<string, readonly string[]>> = {
    nodelist: ['#node,groups', ...stormNodes.map(({ name }) => `"${name}","compute,all"`)],
    hosts: ['#node,ip', ...stormNodes.map(({ name, address }) => `"${name}","${address}"`)],
    mac: ['#node,mac', ...stormNodes.map(({ name, mac }) => `"${name}","${mac}"`)],
    noderes: ['#node,netboot', ...stormNodes.map(({ name, netboot }) => `"${name}","${netboot}"`)],
    nodetype: ['#node,arch', '"compute","x86_64"'],
    nodehm: ['#node,mgt', '"compute","ipmi"'],
  };
  for (const [table, lines] of Object.entries(tables)) {
    await node.writeFile(`/root/${table}.csv`, `${lines.join('\n')}\n`);
    await site.xcat(node, 'tabrestore', `/root/${table}.csv`);
  }
  await sleep(memoryMs);
  await defineImage(site, node);
  await defineImage(site, node, httpImage);
  await provision(site, node, 'compute');
  const byHttp = stormNodes.filter(({ netboot }) => netboot === 'ipxe').map(({ name }) => name);
  await site.xcat(node, 'nodeset', byHttp.join(), `osimage=${httpImage.name}`);
  await node.writeFile(`/tftpboot/${probeFile}`, 'x\n');
}

/** Boots all nodes through takeovers, of each group in turn. On a pair with BMCs, the active node crashes. */
export async function* measureStorms(
  pair: Pair,
  { rounds, sides }: Pick<Extent, 'rounds' | 'sides'>,
  say: (line: string) => void,
): AsyncGenerator<Storm> {
  const { site, bmcs } = pair;
  const nodes = await ComputeNodes.plugIn(site.lab);
  try {
    for (const side of sides) {
      if (side === 'stock' && bmcs) await removeArbiter(site);
      if (side === 'stock') await switchToStock(site);
      for (let round = 0; round < rounds; round++) {
        for (const event of bmcs ? crashes : await moveAndPowerCut(site, side)) {
          const storm = await bootThrough(pair, nodes, side, event);
          const failures = storm.boots.flatMap(({ failure }) => failure ?? []);
          say(`${side}, ${event}: ${failures.length} boots failed. ${causes(failures)}`);
          yield storm;
        }
      }
    }
  } finally {
    await nodes.close();
  }
}

/** The stock group gets a web server, and starts DHCP last, so that a node with an offer finds all else. */
async function switchToStock(site: Site): Promise<void> {
  const { named, http, dhcpd } = site.names;
  await keepConfiguration(await whereStarted(site, 'ours'));
  await switchGroups(site, 'ours', ['xcatd', named, http, dhcpd]);
  // xcatd accepts a status only from an address whose name it finds.
  const lines = stormNodes.map(({ name, address }) => `${address} ${name} ${name}.${site.lab.domain}\n`).join('');
  for (const node of site.lab.nodes) await node.writeFile('/etc/hosts', (await node.readFile('/etc/hosts')) + lines);
}

async function bootThrough(pair: Pair, nodes: ComputeNodes, side: Side, event: Event): Promise<Storm> {
  const { site } = pair;
  const { from, to, cause, restore } = await prepareEvent(pair, side, event);
  const mac = stormNodes[0]?.mac ?? '';
  const { lease, failure } = await nodes.boot({ mac });
  if (failure || !lease) throw new Error(`a node does not boot even before the ${event}: ${failure}`);
  if (side === 'ours') await recordPowerOn(site, from);
  const watch = watchServices(nodes, { mac, lease, name: `n1.${site.lab.domain}`, file: probeFile });
  try {
    const { intervalMs, pauseMs, transferMs, limitMs, takeoverAfterMs } = schedule;
    const booting = stormNodes.map(({ mac }, index) =>
      nodes.boot({ mac, afterMs: index * intervalMs, pauseMs, transferMs, limitMs }),
    );
    await sleep(takeoverAfterMs);
    const begin = Date.now();
    await cause();
    const boots = (await Promise.all(booting)).map((boot) => explainHang(boot, begin));
    await whereStarted(site, side, to);
    await watch.served();
    const without = watch.without(begin);
    watch.end();
    const offAt = confirmedOff(pair, from, begin);
    const lostAt = event === 'planned move' ? undefined : begin;
    const byName = boots.map((boot, index) => ({ ...boot, name: stormNodes[index]?.name ?? '' }));
    const naming = side === 'ours' ? compareNames(await namedNodes(to), byName, lostAt) : undefined;
    await restore();
    return { side, event, boots, without, naming, ...(offAt && { fenced: (offAt - begin) / 1000 }) };
  } finally {
    watch.end();
  }
}

/** Asks each service again and again, without retries. */
function watchServices(nodes: ComputeNodes, question: Omit<Probe, 'service'>) {
  const looks: { service: BootService; at: number; answered: boolean }[] = [];
  const look = async (service: BootService) => {
    const at = Date.now();
    looks.push({ service, at, answered: await nodes.probe({ ...question, service }).catch(() => false) });
  };
  const timer = setInterval(() => bootServices.forEach(look), probeIntervalMs);
  const since = (begin: number, wanted: BootService) =>
    looks.filter(({ service, at }) => service === wanted && at >= begin);
  return {
    served() {
      const begin = Date.now();
      const answers = (service: BootService) => since(begin, service).some(({ answered }) => answered);
      return waitUntil(() => bootServices.every(answers), limit, 'DNS, DHCP, tftp and http answer');
    },
    without: (begin: number) =>
      Object.fromEntries(
        bootServices.map((service) => [service, secondsWithout(since(begin, service))]),
      ) as Storm['without'],
    end: () => clearInterval(timer),
  };
}
