import { sameIp } from '../../host/network/ip-address';
import { sshSocket } from '../../services/ssh';
import { known, NotApplicable } from '../fact';
import { listText, ok, warning } from '../finding';
import { type Check, check, requireFinished, theSettings } from '../site';

export const sshCheck: Check = check(
  'vip-ssh',
  'ssh to the virtual address gets the same host key on every node',
  (look) => {
    const settings = theSettings(look);
    requireFinished(look);
    const ssh = known(look.ssh);
    if (ssh.state === 'no-sshd') throw new NotApplicable('sshd does not run on this node');
    if (ssh.state === 'masked') throw new NotApplicable(`${sshSocket} is masked`);
    const addresses = [settings, ...settings.extraVips].map(({ ip }) => ip);
    const ownKeyAt = (ips: readonly string[]) =>
      `when this node is active, ssh to ${listText(ips)} gets its own host key`;
    const setUp = 'run xcatha-setup again, on the active node first';
    if (ssh.state === 'no-nft') return warning(ownKeyAt(addresses), `install nftables, then ${setUp}`);
    if (ssh.state === 'stopped') {
      const evidence = `${sshSocket} or its nftables rule is gone: ${ownKeyAt(addresses)}`;
      return warning(evidence, `systemctl restart ${sshSocket}; if that fails, see journalctl -u ${sshSocket}`);
    }
    const served = 'addresses' in ssh ? ssh.addresses : [];
    const missing = addresses.filter((ip) => !served.some((other) => sameIp(ip, other)));
    return missing.length > 0 ? warning(ownKeyAt(missing), setUp) : ok(`${sshSocket} serves ${listText(served)}`);
  },
);
