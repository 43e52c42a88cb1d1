import type { LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';
import type { Site } from '../support/site';

/** Requests a file, prints its own port, and then neither reads nor sends: only a reset ends it. */
const client = `
import select, socket, sys
connection = socket.create_connection((sys.argv[1], 80))
connection.send(b'GET /large HTTP/1.0\\r\\n\\r\\n')
connection.recv(1)
print(connection.getsockname()[1], flush=True)
events = select.poll()
events.register(connection, select.POLLERR)
print('reset' if events.poll(600_000) else 'hangs')
`;

/** Starts a download from the active node that never completes, and waits until that node has listed the connection. */
export async function stalledDownload(site: Site, active: LabNode): Promise<{ untilReset(): Promise<void> }> {
  await active.run(['truncate', '--size=1G', '/var/www/html/large']);
  let output = '';
  const onOutput = (piece: string) => {
    output += piece;
  };
  const ended = site.lab.outside.exec(['python3', '-c', client, site.lab.vip], { timeoutMs: 610_000, onOutput });
  ended.catch(() => undefined);
  await waitUntil(async () => output.includes('\n'), 120_000, 'the download has begun');
  await active.run(['rm', '/var/www/html/large']);
  const list = `${site.directory}/.xcatha/luggage/connections`;
  const isListed = async () => (await active.exec(['grep', '-q', `:${output.trim()}$`, list])).code === 0;
  await waitUntil(isListed, 120_000, 'the connection is listed');
  return { untilReset: () => waitUntil(async () => output.includes('reset'), 120_000, 'the download is reset') };
}
