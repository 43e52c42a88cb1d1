import { promises as dns } from 'node:dns';
import { connect } from 'node:tls';
import { answerMs, type Message, type Reply } from './client';

// The client process, which runs on the network outside the nodes. See client.ts.

async function resolve({ server, patienceMs }: Message, name: string): Promise<string> {
  const resolver = new dns.Resolver({ timeout: patienceMs, tries: 1 });
  resolver.setServers([server]);
  const found = await resolver.resolve4(name).catch(() => [] as string[]);
  return found.join('\n');
}

/** Returns xcatd's complete response to a request. */
function request({ server, patienceMs }: Message, xml: string, credential?: string): Promise<string> {
  return new Promise((resolve) => {
    const identity = credential === undefined ? {} : { cert: credential, key: credential };
    const socket = connect({ host: server, port: 3001, rejectUnauthorized: false, ...identity });
    let answer = '';
    let isReached = false;
    // A slower connection lost its first packet, so the address was down. setImmediate lets a pending connect event count first.
    const reaching = setTimeout(() => setImmediate(() => isReached || socket.destroy()), patienceMs);
    const answering = setTimeout(() => socket.destroy(), patienceMs + answerMs);
    socket.on('connect', () => {
      isReached = true;
    });
    socket.on('secureConnect', () => socket.write(xml));
    socket.on('data', (piece) => {
      answer += piece;
      if (answer.includes('<serverdone')) socket.destroy();
    });
    socket.on('error', () => undefined);
    socket.on('close', () => {
      clearTimeout(reaching);
      clearTimeout(answering);
      resolve(answer);
    });
  });
}

process.on('message', async (message: Message) => {
  const { number, question } = message;
  const answer = await (question.kind === 'resolve'
    ? resolve(message, question.name)
    : request(message, question.xml, question.credential));
  process.send?.({ number, answer } satisfies Reply);
});
