import { createSocket, type RemoteInfo } from 'node:dgram';
import { once } from 'node:events';
import { exchange } from './retry';

// RFC 1350, and the block size option of RFC 2348.
const opcode = { read: 1, data: 3, ack: 4, error: 5, optionAck: 6 };
const wantedBlockSize = 1432;

/** The server has answered with an error, such as "File not found". */
export class TftpError extends Error {}

/** Reads a file, sending each packet once per timeout. Like firmware, it ignores "port unreachable" and never begins again. */
export async function tftpGet(
  from: string,
  server: string,
  file: string,
  timeouts: readonly number[],
): Promise<Buffer> {
  const socket = createSocket('udp4');
  await once(socket.bind(0, from), 'listening');
  // As in iPXE, the first answer decides. in.tftpd answers from the host's own address, even when asked at a virtual one.
  let peer: RemoteInfo | undefined;

  const ask = async (packet: Buffer, block: number): Promise<Buffer> => {
    const send = () => socket.send(packet, peer?.port ?? 69, peer?.address ?? server, () => undefined);
    const answer = await exchange<Buffer>(timeouts, send, (answered) => {
      const receive = (message: Buffer, sender: RemoteInfo) => {
        peer ??= sender;
        const code = message.readUInt16BE();
        const isNext = code === opcode.data ? message.readUInt16BE(2) === block % 65_536 : packet[1] === opcode.read;
        if (sender.port === peer.port && (isNext || code === opcode.error)) answered(message);
      };
      socket.on('message', receive);
      return () => socket.off('message', receive);
    });
    if (!answer) throw new Error(peer ? 'transfer cut off' : 'no answer');
    if (answer.readUInt16BE() === opcode.error) throw new TftpError(answer.toString('latin1', 4, answer.length - 1));
    return answer;
  };

  try {
    const request = Buffer.from(`${[file, 'octet', 'blksize', wantedBlockSize].join('\0')}\0`);
    let packet = await ask(Buffer.concat([Buffer.from([0, opcode.read]), request]), 1);
    let blockSize = 512;
    if (packet.readUInt16BE() === opcode.optionAck) {
      blockSize = Number(packet.toString('latin1', 2).split('\0')[1]);
      packet = await ask(ack(0), 1);
    }
    const blocks = [packet.subarray(4)];
    while (blocks.at(-1)?.length === blockSize) {
      blocks.push((await ask(ack(blocks.length), blocks.length + 1)).subarray(4));
    }
    await new Promise((resolve) => socket.send(ack(blocks.length), peer?.port, peer?.address, resolve));
    return Buffer.concat(blocks);
  } finally {
    socket.close();
  }
}

function ack(block: number): Buffer {
  return Buffer.from([0, opcode.ack, (block >> 8) & 255, block & 255]);
}
