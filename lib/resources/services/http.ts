import { existsSync } from 'node:fs';
import { askWebServer } from '../../host/network/service-requests';
import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import type { SiteTable } from '../../xcat/client';
import { xcatDirectories } from '../../xcat/directories';
import { type Service, uncheckedService, unitFields } from './service';

export const usualPort = 80;

/** The URL path of a file that every compute node fetches. */
export const bootScriptPath = `${xcatDirectories.install.path}/postscripts/xcatdsklspost`;

export const http: Service = {
  ...unitFields({ debian: ['apache2'], redHat: ['httpd'], suse: ['apache2'], unknown: ['apache2', 'httpd'] }),
  family: 'network',
  supervisor: 'systemd',
  tcp: [usualPort],
  portOf: ({ httpPort }) => httpPort,
  // The distributions' units wait until the last download has ended.
  hooks: () => ['ExecStop=', 'KillSignal=SIGTERM'],
  servesBootFiles: true,
  hangsWithStorage: true,
  ask: installProblem,
  hungReason: 'http-install',
};

/** Where the packages put xCAT's part of the web server's configuration. */
const configurations = [
  '/etc/apache2/conf-enabled/xcat.conf',
  '/etc/httpd/conf.d/xcat.conf',
  '/etc/apache2/conf.d/xcat.conf',
];

/** Whether the web server has xCAT's configuration, without which it does not serve /install. */
export function hasXcatConfiguration(): boolean {
  return configurations.some((file) => existsSync(file));
}

/** Nodes install from the web server: it must serve /install, not only run. */
async function installProblem(
  { master, httpPort = usualPort }: SiteTable,
  deadline: Deadline,
): Promise<Failure | undefined> {
  if (!hasXcatConfiguration()) return undefined;
  const status = await askWebServer(
    master,
    httpPort,
    `${xcatDirectories.install.path}/`,
    deadline,
    deadline.remaining(),
  ).catch((error: Error) => error);
  if (status instanceof Error) return uncheckedService('http', status);
  if (status !== undefined && (status < 400 || status === 403)) return undefined;
  const answer = status === undefined ? 'does not answer' : `answers with status ${status}`;
  return new Failure('http-install', `http: the web server at ${master} ${answer} for /install/`);
}
