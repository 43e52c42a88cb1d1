import type { Test } from 'tap';
import type { LabNode } from '../lab';
import { waitFor } from '../lab/processes';
import { generousMs } from './client';
import type { Site } from './site';

// What DNS and DHCP learn in the last moment before the management node dies, each in one of the ways in which they learn: the next one
// has to know it.

/** Asks for an address as a machine without one does (RFC 2131), and prints it. Arguments: its hardware address and its name. */
const dhcpClient = `
import os, socket, struct, sys, time
mac = bytes.fromhex(sys.argv[1].replace(':', ''))
name = sys.argv[2].encode()
named = bytes([12, len(name)]) + name if name else b''
client = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
for option in (socket.SO_REUSEADDR, socket.SO_BROADCAST): client.setsockopt(socket.SOL_SOCKET, option, 1)
client.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b'eth0')
client.bind(('', 68))
client.settimeout(3)
def ask(kind, more=b''):
    number = os.urandom(4)
    head = struct.pack('!4B4s2H16s', 1, 1, 6, 0, number, 0, 0x8000, b'') + mac.ljust(16, b'\\0') + bytes(192)
    client.sendto(head + b'\\x63\\x82\\x53\\x63\\x35\\x01' + bytes([kind]) + more + named + b'\\xff', ('255.255.255.255', 67))
    end = time.time() + 3
    while time.time() < end:
        answer = client.recv(2048)
        if answer[4:8] == number: return answer
    raise TimeoutError
for attempt in range(10):
    try:
        offer = ask(1)
        options, at, server = offer[240:], 0, b''
        while options[at] != 255:
            if options[at] == 54: server = options[at + 2:at + 6]
            at += 2 + options[at + 1]
        answer = ask(3, b'\\x32\\x04' + offer[16:20] + b'\\x36\\x04' + server)
        print(socket.inet_ntoa(answer[16:20]))
        sys.exit()
    except TimeoutError: pass
sys.exit('no DHCP server answers')
`;

const first = '52:54:00:aa:00:01';
const second = '52:54:00:aa:00:02';

/** What was learnt late. */
export interface Late {
  /** Whether the management node that is there now knows all of it. */
  isKnown(t: Test, active: LabNode): Promise<void>;
}

/** The address that DHCP gives to a machine that nobody has defined. Throws when no server answers it. */
export async function askForAddress(site: Site, mac: string, name = ''): Promise<string> {
  return (await site.lab.outside.run(['python3', '-c', dhcpClient, mac, name])).trim();
}

/** Lets DHCP give addresses to machines that nobody has defined. */
export async function allowStrangers(site: Site, active: LabNode): Promise<void> {
  await site.xcat(active, 'chtab', 'net=10.88.0.0', 'networks.dynamicrange=10.88.0.200-10.88.0.220');
  await site.xcat(active, 'makedhcp', '-n');
}

/** A dynamic update of DNS, a node that is brought in by xCAT's commands, and a lease; the last of them a moment ago. */
export async function learnLate(site: Site, active: LabNode): Promise<Late> {
  const { domain } = site.lab;
  await site.xcat(active, 'mkdef', '-t', 'node', 'cn7', 'groups=all', 'ip=10.88.0.17', 'mac=52:54:00:00:00:17');
  await site.xcat(active, 'makehosts', 'cn7');
  await site.xcat(active, 'makedns', 'cn7');
  await site.xcat(active, 'makedhcp', 'cn7');
  const lease = await askForAddress(site, first);
  const update = ['server 127.0.0.1', `zone ${domain}`, `update add late.${domain} 600 A 10.88.0.99`, 'send', ''];
  await active.writeFile('/root/update', update.join('\n'));
  await active.run(['nsupdate', '-k', '/etc/xcat/ddns.key', '/root/update']);
  return {
    async isKnown(t, next) {
      t.equal(await site.client.resolve(`late.${domain}`, generousMs), '10.88.0.99', 'a dynamic update of DNS');
      t.equal(await site.client.resolve(`cn7.${domain}`, generousMs), '10.88.0.17', 'a node of makedns');
      t.match(await next.readFile('/etc/hosts'), /^10\.88\.0\.17 cn7 /m, 'a node of makehosts');
      const query = () => site.xcat(next, 'makedhcp', '-q', 'cn7');
      await t.resolves(
        waitFor(query, (answer) => answer.includes('10.88.0.17'), 'DHCP knows cn7'),
        'a node of makedhcp',
      );
      t.not(await askForAddress(site, second), lease, 'an address that was given away is given to nobody else');
      t.equal(await askForAddress(site, first), lease, 'but to who had it');
    },
  };
}
