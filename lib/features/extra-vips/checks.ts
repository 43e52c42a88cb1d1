import { isAddressId } from '../../cluster/configuration/colocated';
import { vip } from '../../cluster/configuration/resources';
import { registeredExtraVips } from '../../cluster/state/colocated';
import { isColocated } from '../../cluster/state/constraints';
import { type Finding, mergeFindings, ok, problem } from '../../findings/finding';
import { crmMonCommand, remedy } from '../../findings/remedy';
import { ipListText } from '../../host/network/addresses';
import { kernelNicName, linkState, splitAlias } from '../../host/network/interfaces';
import { hostIpInSubnet, type VirtualAddress } from '../../host/network/virtual-address';
import { type Check, takeoverCheck } from '../../inspection/check';
import { type Results, valueIfKnown, valueOrSkip } from '../../inspection/fact';
import { factWrappers } from '../../inspection/fact-wrappers';
import { filesWithAddress } from '../../inspection/facts/config-search';
import { isNodeActive, settingsOrSkip } from '../../inspection/preconditions';
import type { FactQueries, Facts } from '../../inspection/queries';
import { bootAddressFinding, interfaceFinding } from '../../inspection/rules/vip';
import type { Deadline } from '../../ocf/deadline';

/** The facts that these checks need beyond the site's. */
export function extraVipFactQueries(site: FactQueries, deadline: Deadline) {
  return {
    extraVips: factWrappers(site).ofSetup(({ extraVips }) => extraVipFacts(extraVips, deadline)),
  };
}

type Known = Facts & Results<ReturnType<typeof extraVipFactQueries>>;

export const extraVipChecks: readonly Check<Known>[] = [
  takeoverCheck(
    'extra-vips',
    'further virtual addresses follow the management node, and this node can carry them',
    (facts) => {
      const { extraVips } = settingsOrSkip(facts);
      if (extraVips.length === 0) return ok('none is configured');
      return mergeFindings(...extraVips.map((address) => addressFinding(address, facts)), ...colocationFindings(facts));
    },
  ),
];

function addressFinding(address: VirtualAddress, facts: Known): Finding {
  const { ip, nic, prefix } = address;
  const held = valueOrSkip(facts.addresses);
  const places = held.filter((other) => other.ip === ip);
  const { link, bootFiles = [] } = valueOrSkip(facts.extraVips).find((one) => one.ip === ip) ?? {};
  const obstacle = interfaceFinding(address, link) ?? bootAddressFinding(ip, bootFiles);
  if (obstacle) return obstacle;
  if ((nic === undefined || prefix === undefined) && !hostIpInSubnet(address, held))
    return problem(`this node has no address in the network of ${ip}`, 'add one, or the address cannot start here');
  if (isNodeActive(facts)) {
    if (places.length > 0) return ok(ipListText(places));
    return problem(`${ip} is on no interface of this node`, remedy`see why its resource is stopped: ${crmMonCommand}`);
  }
  if (places.length === 0) return ok(`${ip} is on no interface`);
  return problem(ipListText(places), 'only the active node may have it: remove it here with ip address delete');
}

function colocationFindings(facts: Known): Finding[] {
  const cib = valueIfKnown(facts.cluster)?.cib;
  const loose = cib ? registeredExtraVips(cib).filter(({ id }) => isAddressId(id) && !isColocated(cib, id)) : [];
  return loose.map(({ id }) =>
    problem(`${id} is not colocated with ${vip.name}, so it may run on the passive node`, 'run xcatha-setup again'),
  );
}

/** For each extra virtual address: the state of its interface, if it names one, and the files that would add it at boot. */
function extraVipFacts(addresses: readonly VirtualAddress[], deadline: Deadline) {
  return Promise.all(
    addresses.map(async ({ ip, nic }) => ({
      ip,
      link: nic === undefined ? undefined : linkState(splitAlias(await kernelNicName(nic, deadline)).nic),
      bootFiles: filesWithAddress(ip),
    })),
  );
}
