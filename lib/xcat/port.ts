import { listenersAmong } from '../host/network/ports';
import { findProcesses } from '../host/programs/processes';

/** The port that xCAT's clients connect to, whatever site.xcatdport says, unless XCATHOST names another (docs/xcat.md, section 2). */
export const defaultXcatdPort = 3001;

/** The environment with which xCAT's clients reach the xcatd of this node. Its port is taken from /proc: only xcatd can read the table. */
export function clientEnvironment(): Record<string, string> {
  const main = findProcesses((words) => words.startsWith('xcatd: SSL listener'));
  const ports = listenersAmong(main).flatMap(({ protocol, port }) => (protocol === 'tcp' ? [port] : []));
  return ports.length === 0 || ports.includes(defaultXcatdPort) ? {} : { XCATHOST: `localhost:${ports[0]}` };
}
