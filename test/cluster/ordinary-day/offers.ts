import type { LabNode } from '../../lab';
import { getLease } from '../clients/dhcp-client';
import { machines } from '../sites/hand-edited';
import type { Site } from '../support/site';

/** What the lived-in site serves. "own" marks entries that were made by hand. */
export const offers = ['xcat', 'dns', 'own zone', 'dhcp', 'own host', 'http', 'tftp'] as const;

export type Offer = (typeof offers)[number];

/** Returns those of `asked` that the management node does not serve now. It runs on `node`, at `address`. */
export async function missingOffers(
  site: Site,
  node: LabNode,
  address: string,
  asked: readonly Offer[],
): Promise<Offer[]> {
  const { outside, domain } = site.lab;
  const succeeds = async (where: LabNode, ...words: string[]) => (await where.exec(words)).code === 0;
  const resolves = async (name: string) =>
    (await outside.exec(['dig', '+short', '+tries=1', '+norecurse', `@${address}`, name])).stdout.startsWith('10.');
  const downloads = (url: string) => succeeds(outside, 'curl', '--fail', '--max-time', '3', '-o', '/dev/null', url);
  // The client would wait half a minute for a server that does not run.
  const leases = async (mac: string, expected: string) =>
    (await succeeds(node, 'pgrep', '-x', 'dhcpd')) &&
    (await getLease(site, mac).catch(() => undefined))?.address === expected;
  const probes: Record<Offer, () => Promise<boolean>> = {
    xcat: () => succeeds(node, 'timeout', '-s', 'KILL', '10', '/opt/xcat/sbin/tabdump', 'site'),
    dns: () => resolves(`cn1.${domain}`),
    'own zone': () => resolves('www.lab.test'),
    dhcp: () => leases(machines.cn5, '10.88.0.15'),
    'own host': () => leases(machines.printer, '10.88.0.70'),
    http: () => downloads(`http://${address}/install/postscripts/mount-home`),
    tftp: () => downloads(`tftp://${address}/pxelinux.cfg/cn5`),
  };
  const answers = await Promise.all(asked.map((offer) => probes[offer]()));
  return asked.filter((_offer, index) => !answers[index]);
}
