import { createSocket } from 'node:dgram';
import { EventEmitter, once } from 'node:events';
import { exchange } from './retry';

/** What a DHCP server tells a node. An address that it does not give is empty. */
export interface Lease {
  readonly address: string;
  readonly prefix: number;
  readonly serverId: string;
  readonly nextServer: string;
  readonly bootFile: string;
  readonly router: string;
  readonly nameServer: string;
  readonly timeServer: string;
  readonly logServer: string;
  readonly domain: string;
}

/** A DHCP client's identity and timeouts. */
export interface DhcpClient {
  readonly mac: string;
  /** Of firmware; an operating system sends none. */
  readonly userClass?: 'iPXE' | 'xNBA';
  /** Whether it reports that it can fetch a kernel by http. DHCP tells xCAT's iPXE from the firmware by that. */
  readonly reportsFeatures?: boolean;
  readonly discoverTimeouts: readonly number[];
  readonly requestTimeouts: readonly number[];
}

// RFC 2131 and 2132.
const messageType = { discover: 1, offer: 2, request: 3, ack: 5 };
const option = {
  netmask: 1,
  router: 3,
  nameServer: 6,
  logServer: 7,
  domain: 15,
  timeServer: 42,
  requestedAddress: 50,
  messageType: 53,
  serverId: 54,
  parameters: 55,
  vendorClass: 60,
  bootFile: 67,
  userClass: 77,
  architecture: 93,
  ipxeFeatures: 175,
  end: 255,
};
const ipxeFeatures = { http: 19, bzimage: 24, pxe: 33 };
const offset = { id: 4, flags: 10, address: 16, nextServer: 20, mac: 28, bootFile: 108, cookie: 236, options: 240 };
const cookie = 0x63825363;
const broadcastFlag = 0x8000;

type Option = readonly [code: number, value: readonly number[] | Buffer];

/** The DHCP port of a network namespace, shared by all its nodes. They ask for broadcast answers, so they need no cards of their own. */
export class DhcpPort {
  readonly #socket = createSocket('udp4');
  readonly #answers = new EventEmitter();
  #lastId = process.pid << 10;

  static async open(): Promise<DhcpPort> {
    const port = new DhcpPort();
    port.#socket.on('message', (packet) => port.#answers.emit(String(packet.readUInt32BE(offset.id)), packet));
    await once(port.#socket.bind(68), 'listening');
    port.#socket.setBroadcast(true);
    return port;
  }

  /** Throws when no server makes an offer. */
  async discover(client: DhcpClient, id = this.#nextId()): Promise<Lease> {
    const packet = encode(client, id, [[option.messageType, [messageType.discover]]]);
    const offer = await this.#ask(packet, id, messageType.offer, client.discoverTimeouts);
    if (!offer) throw new Error('no offer');
    return offer;
  }

  /** Throws when no server makes an offer, or confirms it. */
  async lease(client: DhcpClient): Promise<Lease> {
    const id = this.#nextId();
    const offer = await this.discover(client, id);
    const packet = encode(client, id, [
      [option.messageType, [messageType.request]],
      [option.requestedAddress, offer.address.split('.').map(Number)],
      [option.serverId, offer.serverId.split('.').map(Number)],
    ]);
    const lease = await this.#ask(packet, id, messageType.ack, client.requestTimeouts);
    if (!lease) throw new Error('the offer was not confirmed');
    return lease;
  }

  #nextId(): number {
    return ++this.#lastId >>> 0;
  }

  #ask(packet: Buffer, id: number, wanted: number, timeouts: readonly number[]): Promise<Lease | undefined> {
    const send = () => this.#socket.send(packet, 67, '255.255.255.255', () => undefined);
    return exchange<Lease>(timeouts, send, (answered) => {
      const receive = (answer: Buffer) => {
        const options = optionsOf(answer);
        if (options.get(option.messageType)?.[0] === wanted) answered(leaseOf(answer, options));
      };
      this.#answers.on(String(id), receive);
      return () => this.#answers.off(String(id), receive);
    });
  }
}

function encode({ mac, userClass, reportsFeatures }: DhcpClient, id: number, options: readonly Option[]): Buffer {
  const header = Buffer.alloc(offset.options);
  header.set([1, 1, 6]); // a request, from an Ethernet address of six bytes
  header.writeUInt32BE(id, offset.id);
  header.writeUInt16BE(broadcastFlag, offset.flags);
  header.write(mac.replaceAll(':', ''), offset.mac, 'hex');
  header.writeUInt32BE(cookie, offset.cookie);
  const { netmask, router, nameServer, logServer, domain, timeServer, bootFile } = option;
  const all: Option[] = [
    ...options,
    [option.parameters, [netmask, router, nameServer, logServer, domain, timeServer, bootFile]],
  ];
  if (userClass) {
    all.push([option.vendorClass, Buffer.from('PXEClient:Arch:00000:UNDI:002001')]);
    all.push([option.architecture, [0, 0]], [option.userClass, Buffer.from(userClass)]);
  }
  if (reportsFeatures) all.push([option.ipxeFeatures, Object.values(ipxeFeatures).flatMap((code) => [code, 1, 1])]);
  const bytes = all.flatMap(([code, value]) => [code, value.length, ...value]);
  return Buffer.concat([header, Buffer.from([...bytes, option.end])], Math.max(300, offset.options + bytes.length + 1));
}

function optionsOf(packet: Buffer): Map<number, Buffer> {
  const options = new Map<number, Buffer>();
  let at = offset.options;
  while (at < packet.length && packet[at] !== option.end) {
    const code = packet.readUInt8(at++);
    if (code === 0) continue;
    const length = packet.readUInt8(at++);
    options.set(code, packet.subarray(at, at + length));
    at += length;
  }
  return options;
}

function leaseOf(packet: Buffer, options: ReadonlyMap<number, Buffer>): Lease {
  const address = (bytes?: Buffer) => (bytes?.readUInt32BE() ? bytes.subarray(0, 4).join('.') : '');
  const text = (bytes?: Buffer) => bytes?.toString('latin1').replace(/\0.*/s, '') ?? '';
  return {
    address: address(packet.subarray(offset.address)),
    prefix: Math.clz32(~(options.get(option.netmask)?.readUInt32BE() ?? 0)),
    serverId: address(options.get(option.serverId)),
    nextServer: address(packet.subarray(offset.nextServer)),
    bootFile: text(options.get(option.bootFile) ?? packet.subarray(offset.bootFile, offset.cookie)),
    router: address(options.get(option.router)),
    nameServer: address(options.get(option.nameServer)),
    timeServer: address(options.get(option.timeServer)),
    logServer: address(options.get(option.logServer)),
    domain: text(options.get(option.domain)),
  };
}
