import { dirname } from 'node:path';
import { type Finding, listText, mergeFindings, ok, problem, warning } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import { ipListText } from '../../host/network/addresses';
import { sameIp } from '../../host/network/ip-address';
import type { VirtualAddress } from '../../host/network/virtual-address';
import { shellWord } from '../../host/programs/shell-word';
import { sshSocket } from '../../resources/services/ssh';
import { type Check, check } from '../check';
import { NotApplicable, valueOrSkip } from '../fact';
import { allVirtualAddresses } from '../facts/settings';
import { isNodeActive, settingsOrSkip, skipIfSetupUnfinished, skipIfUngrouped } from '../preconditions';

/** Checks that only the active node has the virtual address, that only the cluster adds or removes it, and that ssh to it works. */
export const networkChecks: readonly Check[] = [
  check('vip-held', 'only the active node has the address, on the right interface', (facts) => {
    const { ip, nic, prefix } = settingsOrSkip(facts);
    const places = valueOrSkip(facts.addresses).filter((address) => sameIp(address.ip, ip));
    const [place] = places;
    if (!isNodeActive(facts)) {
      if (!place) return ok(`${ip} is on no interface`);
      const advice = 'two hosts answer for it: remove it here with ip address delete, and find out who added it';
      return problem(ipListText(places), advice);
    }
    if (!place)
      return problem(`${ip} is on no interface of this node`, 'the cluster starts it again; find out who removed it');
    const right = (nic ?? place.nic) === place.nic && (prefix ?? place.prefix) === place.prefix;
    if (right && places.length === 1) return ok(ipListText(places));
    const expected = `expected only /${prefix ?? place.prefix} on ${nic ?? place.nic}`;
    return problem(`${ipListText(places)}, ${expected}`, 'remove it where it does not belong: ip address delete');
  }),
  check('vip-unique', 'no other host answers for the address', (facts) => {
    const { ip } = settingsOrSkip(facts);
    skipIfUngrouped(facts);
    const other = valueOrSkip(facts.otherHolder);
    if (other === undefined) return ok('no answer from another host');
    const who = other === 'unknown' ? 'another host' : `the host with hardware address ${other}`;
    return problem(`${who} answers for ${ip}`, 'find it (the switch knows its port) and remove the address there');
  }),
  check('vip-at-boot', 'no file of this node brings the address up at boot', (facts) => {
    const { ip } = settingsOrSkip(facts);
    return bootAddressFinding(ip, valueOrSkip(facts.persistent)) ?? ok(`no file names ${ip}`);
  }),
  check('vip-kept', 'systemd-networkd does not remove the virtual addresses', (facts) => {
    settingsOrSkip(facts);
    const links = valueOrSkip(facts.networkdLinks);
    if (links.length === 0) throw new NotApplicable('systemd-networkd does not manage their interfaces');
    const findings = links.map(({ nic, keeps, dropIn, setting }) => {
      if (keeps) return ok(`${nic} has KeepConfiguration`);
      if (!isNodeActive(facts)) return ok(`xcat-vip sets KeepConfiguration for ${nic} when it starts`);
      const command = `mkdir -p ${shellWord(dirname(dropIn))} && printf '[Network]\\n${setting}\\n' > ${shellWord(dropIn)}`;
      return warning(
        `${nic} has no KeepConfiguration, so a restart of systemd-networkd would restart the management node`,
        remedy`the next start of xcat-vip sets it; to set it now: ${{ command }}`,
      );
    });
    return mergeFindings(...findings);
  }),
  check('vip-ssh', 'ssh to the virtual address gets the same host key on every node', (facts) => {
    const settings = settingsOrSkip(facts);
    skipIfSetupUnfinished(facts);
    const ssh = valueOrSkip(facts.ssh);
    if (ssh.state === 'no-sshd') throw new NotApplicable('sshd does not run on this node');
    if (ssh.state === 'masked') throw new NotApplicable(`${sshSocket} is masked`);
    const addresses = allVirtualAddresses(settings).map(({ ip }) => ip);
    const ownKeyAt = (ips: readonly string[]) =>
      `when this node is active, ssh to ${listText(ips)} gets its own host key`;
    const setUp = 'run xcatha-setup again, on the active node first';
    if (ssh.state === 'no-nft') return warning(ownKeyAt(addresses), `install nftables, then ${setUp}`);
    if (ssh.state === 'stopped') {
      const evidence = `${sshSocket} or its nftables rule is gone: ${ownKeyAt(addresses)}`;
      return warning(
        evidence,
        remedy`${{ command: `systemctl restart ${sshSocket}` }}; if that fails, see ${{ command: `journalctl -u ${sshSocket}` }}`,
      );
    }
    if (ssh.state === 'serving' && ssh.hasNoRule)
      throw new NotApplicable(`ssh to ${listText(addresses)} is refused, because sshd's ListenAddress leaves it out`);
    const served = 'addresses' in ssh ? ssh.addresses : [];
    const missing = addresses.filter((ip) => !served.some((other) => sameIp(ip, other)));
    return missing.length > 0 ? warning(ownKeyAt(missing), setUp) : ok(`${sshSocket} serves ${listText(served)}`);
  }),
];

export function bootAddressFinding(ip: string, files: readonly string[]): Finding | undefined {
  if (files.length === 0) return undefined;
  return problem(
    `${ip} is in ${files.join(', ')}`,
    'remove it there: after a reboot both nodes would have the address',
  );
}

/** Why the interface of an address cannot carry it. `link`: the state of that interface. */
export function interfaceFinding(
  { ip, nic }: VirtualAddress,
  link: string | undefined,
  adviceIfAbsent = 'if it was renamed, run xcatha-setup on this node; otherwise add the interface',
): Finding | undefined {
  if (link === 'absent') return problem(`this node has no interface ${nic} for ${ip}`, adviceIfAbsent);
  if (link !== 'down') return undefined;
  return problem(`interface ${nic} for ${ip} has no link`, 'bring it up, and check its cable and switch');
}
