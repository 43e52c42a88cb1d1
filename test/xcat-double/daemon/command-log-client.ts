import { connect } from 'node:net';
import { siteValue } from '../database/site';
import { DaemonDatabase } from './daemon-database';

const DEFAULT_PORT = 3003;

/** The port of a daemon's command log writer. */
export async function siteLogPort(daemon?: number): Promise<number> {
  try {
    const database = new DaemonDatabase(daemon);
    const port = await siteValue(database, 'xcatlport').finally(() => database.close());
    return Number(port) || DEFAULT_PORT;
  } catch {
    return DEFAULT_PORT;
  }
}

/** Sends a line to the command log writer, and ignores its absence. */
export function writeCommandLog(port: number, line: string): Promise<void> {
  return new Promise((resolve) => {
    const socket = connect({ host: '127.0.0.1', port, timeout: 500 });
    socket.on('connect', () => socket.end(`${new Date().toISOString()} ${line}\n`));
    socket.on('timeout', () => socket.destroy());
    socket.on('error', () => resolve());
    socket.on('close', () => resolve());
  });
}
