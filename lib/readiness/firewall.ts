import { type Finding, listText, ok, warning } from '../findings/finding';
import { remedy } from '../findings/remedy';
import { askFirewalld } from '../host/network/firewalld';
import { portText } from '../host/network/sockets';
import { ownAddressBeside } from '../host/network/virtual-address';
import { unitProcesses } from '../host/programs/unit-processes';
import { type Answers, fact, NotApplicable, valueIfKnown, valueOrSkip } from '../inspection/fact';
import { ownSite } from '../inspection/facts/own-xcat';
import { type Check, check, type SiteQuestions, settingsOrSkip } from '../inspection/questions';
import type { Deadline } from '../ocf/deadline';
import { catalogue } from '../services/catalogue';
import { isConsoleServer } from '../services/consoles';
import { running } from '../services/running';
import { chooseServices, requestedServices } from '../services/selection';
import { unknownSite } from '../xcat/client';
import type { ServicePort } from './messages';
import { portsOf, publicPorts, readNeeds, servicePorts } from './needs';

// What firewalld lets in on this node. The readiness test sees every firewall, but only that of a passive node in a running pair.

type Site = Pick<SiteQuestions, 'settings' | 'addresses' | 'cluster' | 'role' | 'roleServices'>;

export function firewallQuestions(site: Site, deadline: Deadline) {
  return {
    firewalld: fact(async () => {
      const settings = settingsOrSkip({ settings: await site.settings() });
      if (unitProcesses('firewalld').length === 0) throw new NotApplicable('firewalld does not run');
      const held = valueOrSkip(await site.addresses());
      const own = held.find(({ ip }) => ip === settings.ip) ?? ownAddressBeside({ ...settings, nic: undefined }, held);
      if (!own) throw new NotApplicable(`this node has no address in the network of ${settings.ip}`);
      return { nic: own.nic, ...(await askFirewalld(own, await portsInUse(site, deadline), deadline)) };
    }),
  };
}

export type FirewallFacts = Answers<ReturnType<typeof firewallQuestions>>;

/** The ports that the active node has published for the readiness test. Until it has, the usual ones that compute nodes need. */
async function portsInUse(site: Site, deadline: Deadline): Promise<ServicePort[]> {
  const activeNode = valueIfKnown(await site.cluster())?.situation.activeNode;
  const needs = activeNode === undefined ? undefined : await readNeeds(activeNode, deadline);
  if (needs) return publicPorts(needs);
  const table = running.all()[0]?.site ?? ((await site.role()) === 'plain' ? await ownSite() : unknownSite);
  const services =
    valueIfKnown(await site.roleServices())?.running ??
    (await chooseServices(requestedServices({}), undefined, deadline));
  const served = services.filter(({ name }) => !isConsoleServer(name) && !catalogue[name].externalReason?.(table));
  return portsOf(served.map(({ name }) => ({ name, sockets: servicePorts(name, table) })));
}

export const firewallCheck: Check<FirewallFacts> = check(
  'services-firewall',
  'firewalld allows the ports of the services',
  firewallFinding,
);

/** The same for the set-up's plan. */
export async function firewallWarnings(site: Site, deadline: Deadline): Promise<Finding[]> {
  const firewalld = await firewallQuestions(site, deadline).firewalld();
  return valueIfKnown(firewalld)?.blocked.length ? [firewallFinding({ firewalld })] : [];
}

function firewallFinding({ firewalld }: FirewallFacts): Finding {
  const { nic, zone, blocked, commands } = valueOrSkip(firewalld);
  if (blocked.length === 0) return ok(`they are open on ${nic}`);
  const steps = commands.map((command) => ({ command }));
  return warning(`firewalld blocks ${portsText(blocked)} in the zone ${zone} of ${nic}`, remedy`open them: ${steps}`);
}

export function portsText(ports: readonly ServicePort[]): string {
  return listText(ports.map((port) => `${portText(port)} (${port.service})`));
}
