import { createHash, createHmac, pbkdf2Sync, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { raceTimeout } from '../../../ocf/deadline';
import type { DatabaseConnection } from '../../../xcat/cfgloc';

// Finds the SQLSTATE of a refused login. psql prints only the server's message, in the language of lc_messages, which no client can change
// before it has logged in. The exchange is described in PostgreSQL's documentation, "Frontend/Backend Protocol". No query is ever sent.
// The package pg would need more memory, and throws out of its socket's listener if the server asks for GSSAPI.

/** How a login ended. It is `broken` if the connection failed, or if the server wants something other than a password. */
export type LoginResult = { readonly sqlstate: string } | 'accepted' | 'late' | 'broken';

/** A message from the server. */
interface Message {
  /** One letter. */
  readonly type: string;
  readonly body: Buffer;
}

const protocolVersion = 0x0003_0000;
const tlsRequest = 80_877_103;
const MessageType = { untyped: '', authentication: 'R', password: 'p', error: 'E', ready: 'Z', end: 'X' } as const;
const Authentication = { done: 0, cleartext: 3, md5: 5, sasl: 10, saslContinue: 11, saslFinal: 12 } as const;
/** The SQLSTATE when no rule of pg_hba.conf admits the connection. */
const notAuthorized = '28000';

/** Logs in and out. Like psql and xCAT's driver, it prefers TLS and verifies no certificate. Never throws. */
export async function tryLogin(connection: DatabaseConnection, timeoutMs: number): Promise<LoginResult> {
  const sockets: Socket[] = [];
  const track = (socket: Socket) => {
    sockets.push(socket);
    // The code that reads the socket gets the error too. Without a listener, it would end this process.
    return socket.on('error', () => undefined);
  };
  try {
    return await raceTimeout(logInPreferringTls(connection, track), timeoutMs, 'late');
  } catch {
    return 'broken';
  } finally {
    for (const socket of sockets.reverse()) socket.destroy();
  }
}

async function logInPreferringTls(
  connection: DatabaseConnection,
  track: (socket: Socket) => Socket,
): Promise<LoginResult> {
  const open = () => track(connect(connection.port, connection.host));
  const socket = open();
  if (!(await offersTls(socket))) return logIn(socket, connection);
  const result = await logIn(track(connectTls({ socket, rejectUnauthorized: false })), connection);
  // A hostnossl rule may admit it.
  const isUnauthorized = typeof result === 'object' && result.sqlstate === notAuthorized;
  return isUnauthorized ? logIn(open(), connection) : result;
}

async function offersTls(socket: Socket): Promise<boolean> {
  socket.write(encode(MessageType.untyped, int32(tlsRequest)));
  const [answer] = await Promise.race([once(socket, 'data'), once(socket, 'end')]);
  if (!['S', 'N'].includes(String(answer))) throw new Error('the server has not answered the request for TLS');
  return String(answer) === 'S';
}

async function logIn(socket: Socket, connection: DatabaseConnection): Promise<LoginResult> {
  const { user, database } = connection;
  const nonce = randomBytes(18).toString('base64');
  socket.write(encode(MessageType.untyped, int32(protocolVersion), `user\0${user}\0database\0${database}\0\0`));
  for await (const { type, body } of messagesFrom(socket)) {
    if (type === MessageType.authentication) {
      const reply = authenticationReply(body, connection, nonce);
      if (reply) socket.write(reply);
    } else if (type === MessageType.error) {
      const sqlstate = /(?:^|\0)C(\w{5})\0/.exec(body.toString('latin1'))?.[1];
      return sqlstate === undefined ? 'broken' : { sqlstate };
    } else if (type === MessageType.ready) {
      socket.end(encode(MessageType.end));
      return 'accepted';
    }
  }
  return 'broken';
}

/** Returns undefined if the request needs no reply. @throws Error for a method that takes no password. */
function authenticationReply(
  request: Buffer,
  { user, password }: DatabaseConnection,
  nonce: string,
): Buffer | undefined {
  const challenge = request.subarray(4);
  const greeting = `n=,r=${nonce}`;
  switch (request.readInt32BE()) {
    case Authentication.cleartext:
      return encode(MessageType.password, `${password}\0`);
    case Authentication.md5:
      return encode(MessageType.password, `md5${md5(md5(password, user), challenge)}\0`);
    case Authentication.sasl: {
      const withoutChannelBinding = `n,,${greeting}`;
      return encode(
        MessageType.password,
        'SCRAM-SHA-256\0',
        int32(withoutChannelBinding.length),
        withoutChannelBinding,
      );
    }
    case Authentication.saslContinue:
      return encode(MessageType.password, scramResponse(password, greeting, challenge.toString()));
    case Authentication.saslFinal:
    case Authentication.done:
      return undefined;
    default:
      throw new Error('unknown authentication method');
  }
}

function md5(text: string, salt: string | Buffer): string {
  return createHash('md5').update(text).update(salt).digest('hex');
}

/** The client's final message of SCRAM-SHA-256, from the first message of each side. */
export function scramResponse(password: string, greeting: string, challenge: string): string {
  const [, nonce, salt = '', rounds] = /^r=([^,]+),s=([^,]+),i=(\d+)/.exec(challenge) ?? [];
  const salted = pbkdf2Sync(password.normalize('NFKC'), Buffer.from(salt, 'base64'), Number(rounds), 32, 'sha256');
  const clientKey = createHmac('sha256', salted).update('Client Key').digest();
  const storedKey = createHash('sha256').update(clientKey).digest();
  const response = `c=${btoa('n,,')},r=${nonce}`;
  const signature = createHmac('sha256', storedKey).update(`${greeting},${challenge},${response}`).digest();
  const proof = Buffer.from(clientKey.map((byte, at) => byte ^ signature.readUInt8(at)));
  return `${response},p=${proof.toString('base64')}`;
}

/** A message is its type, a length of four bytes that counts itself, and the body. */
function encode(type: string, ...parts: readonly (string | Buffer)[]): Buffer {
  const body = Buffer.concat(parts.map((part) => Buffer.from(part)));
  return Buffer.concat([Buffer.from(type), int32(4 + body.length), body]);
}

async function* messagesFrom(socket: Socket): AsyncGenerator<Message> {
  const headerLength = 5;
  let unread = Buffer.alloc(0);
  for await (const chunk of socket) {
    unread = Buffer.concat([unread, chunk]);
    while (unread.length >= headerLength) {
      const end = 1 + unread.readUInt32BE(1);
      if (unread.length < end) break;
      yield { type: unread.toString('latin1', 0, 1), body: unread.subarray(headerLength, end) };
      unread = unread.subarray(end);
    }
  }
}

function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}
