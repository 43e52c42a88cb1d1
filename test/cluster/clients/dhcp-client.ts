import type { Test } from 'tap';
import type { Site } from '../support/site';

/**
 * Gets a lease as a machine without an address does (RFC 2131), or renews one by unicast, and prints it. Arguments: the interface, the
 * hardware address, the name, and for a renewal the leased address and the server.
 */
const program = `
import json, os, socket, struct, sys, time
nic, mac, name, *renewal = sys.argv[1:]
mac = bytes.fromhex(mac.replace(':', ''))
codes = {'gateway': 3, 'nameServer': 6, 'logServer': 7, 'timeServer': 42, 'identifier': 54}
def option(code, value): return bytes([code, len(value)]) + value if value else b''
own, server = renewal or ('0.0.0.0', '255.255.255.255')
client = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
for flag in (socket.SO_REUSEADDR, socket.SO_BROADCAST): client.setsockopt(socket.SOL_SOCKET, flag, 1)
client.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, nic.encode())
client.bind((own, 68))
client.settimeout(3)
def ask(kind, expected, more=b''):
    number = os.urandom(4)
    head = struct.pack('!4B4s2H16s', 1, 1, 6, 0, number, 0, 0 if renewal else 0x8000, socket.inet_aton(own))
    options = option(53, bytes([kind])) + more + option(12, name.encode()) + option(55, bytes(codes.values()))
    client.sendto(head + mac.ljust(16, b'\\0') + bytes(192) + b'\\x63\\x82\\x53\\x63' + options + b'\\xff', (server, 67))
    end = time.time() + 3
    while time.time() < end:
        answer, at, told = client.recv(2048), 240, {}
        while answer[at] != 255:
            told[answer[at]] = answer[at + 2:at + 2 + answer[at + 1]]
            at += 2 + answer[at + 1]
        if answer[4:8] == number and told[53] == bytes([expected]): return answer, told
    raise TimeoutError
for attempt in range(10):
    try:
        if renewal: answer, told = ask(3, 5)
        else:
            offer, told = ask(1, 2)
            answer, told = ask(3, 5, option(50, offer[16:20]) + option(54, told[54]))
        lease = {key: socket.inet_ntoa(told[code][:4]) for key, code in codes.items() if code in told}
        print(json.dumps({'address': socket.inet_ntoa(answer[16:20]), 'nextServer': socket.inet_ntoa(answer[20:24]), **lease}))
        sys.exit()
    except TimeoutError: pass
sys.exit('no DHCP server answers')
`;

/**
 * Sends one DHCPDISCOVER, and prints the senders of all offers. Arguments: the interface, the hardware address, and for a relay agent its
 * address and the server.
 */
const offerCounter = `
import json, os, socket, struct, sys
nic, mac, *relay = sys.argv[1:]
agent, server = relay or ('0.0.0.0', '255.255.255.255')
client = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
for flag in (socket.SO_REUSEADDR, socket.SO_BROADCAST): client.setsockopt(socket.SOL_SOCKET, flag, 1)
client.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, nic.encode())
client.bind((agent, 67 if relay else 68))
def discover():
    number = os.urandom(4)
    head = struct.pack('!4B4s2H12x4s', 1, 1, 6, 0, number, 0, 0x8000, socket.inet_aton(agent))
    card = bytes.fromhex(mac.replace(':', '')).ljust(208, b'\\0')
    client.sendto(head + card + b'\\x63\\x82\\x53\\x63\\x35\\x01\\x01\\xff', (server, 67))
    return number
for attempt in range(10):
    number, senders = discover(), []
    client.settimeout(3)
    try:
        while True:
            answer, (sender, port) = client.recvfrom(2048)
            if answer[4:8] == number: senders.append(sender)
            client.settimeout(1.5)
    except TimeoutError:
        if senders: break
print(json.dumps(senders))
`;

const servers = ['identifier', 'nextServer', 'nameServer', 'timeServer', 'logServer'] as const;

export type Lease = Readonly<Record<'address' | 'gateway' | (typeof servers)[number], string>>;

/** The lease that the client outside gets for a hardware address. Throws when no server answers. */
export async function getLease(site: Site, mac: string, name = '', nic = 'eth0'): Promise<Lease> {
  return JSON.parse(await site.lab.outside.run(['python3', '-c', program, nic, mac, name]));
}

/** Renews a lease by unicast, as a client does when half of it is over. Throws when it does not answer. */
export async function renewLease(site: Site, mac: string, { address, identifier }: Lease): Promise<Lease> {
  const { outside } = site.lab;
  const ip = (verb: string) => outside.run(['ip', 'address', verb, `${address}/24`, 'dev', 'eth0']);
  await ip('add');
  const renewed = outside.run(['python3', '-c', program, 'eth0', mac, '', address, identifier]);
  return JSON.parse(await renewed.finally(() => ip('delete')));
}

/** The sender of each offer that one request gets. `relay`: the address of a relay agent that the client outside has, and its server. */
export async function offerSenders(site: Site, mac: string, nic = 'eth0', ...relay: string[]): Promise<string[]> {
  return JSON.parse(await site.lab.outside.run(['python3', '-c', offerCounter, nic, mac, ...relay]));
}

/** Every server that the lease names has this address. */
export function namesOnly(t: Test, lease: Lease, address: string, message: string): void {
  t.has(lease, Object.fromEntries(servers.map((server) => [server, address])), message);
}
