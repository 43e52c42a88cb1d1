import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { outputFileSync } from 'fs-extra';
import { type Test, test } from 'tap';
import { trackActions } from '../../../../lib/host/stall';
import { Deadline } from '../../../../lib/ocf/deadline';
import { sendHealthRequest } from '../../../../lib/resources/services/catalogue';
import { unknownSite } from '../../../../lib/xcat/client';

// The web server stands for every service that has a request.

async function webServer(t: Test, serve: RequestListener) {
  outputFileSync('/etc/apache2/conf-enabled/xcat.conf', '');
  const server = createServer(serve).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const close = () => void server.close().closeAllConnections();
  t.teardown(close);
  const site = { ...unknownSite, master: '127.0.0.1', httpPort: server.address().port };
  const ask = (ms: number, stall_timeout = 120_000) =>
    trackActions({ monitor: () => sendHealthRequest('http', site, Deadline.in(ms)) }).monitor({ stall_timeout }, {});
  return { ask, close, site };
}

test('a service that answers late is healthy', async (t) => {
  const { ask } = await webServer(t, (_request, response) => void setTimeout(() => response.end(), 3500));
  t.equal(await ask(120_000), undefined);
});

test('a service that does not answer is reported as service-waits, and fails after stall_timeout', async (t) => {
  const { ask, site } = await webServer(t, () => {});
  t.match(await ask(500), {
    id: 'service-waits',
    message: /^http has not answered in \d+ s \(last progress .*; load /,
  });
  t.match(await ask(120_000, 2000), {
    id: 'http-install',
    message: /^http hangs: no answer and no progress for \d+ s/,
  });
  t.match(
    await sendHealthRequest('http', site, Deadline.in(120_000), 100),
    { id: 'http-install' },
    'or at a given limit',
  );
});

test('an HTTP error or a refused connection fails at once', async (t) => {
  const { ask, close } = await webServer(t, (_request, response) => void response.writeHead(500).end());
  t.match(await ask(120_000), { id: 'http-install', message: /status 500/ });
  close();
  t.match(await ask(120_000), { id: 'http-install', message: /does not answer/ });
});
