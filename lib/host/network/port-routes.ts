import type { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { isSilent, runOk, runToEnd } from '../programs/run';
import type { IpFamily } from './ip-address';
import { destinationNetwork } from './routes';

// A routing table that applies only to this host's connections to one TCP port. Its routes choose their source address. NAT would do the
// same, but would turn on connection tracking for all traffic of the host.

/** A route of that table. Without a `way`, the main table decides. */
export interface PortRoute {
  /** As ADDRESS/PREFIX. */
  readonly to: string;
  readonly way?: { readonly source: string; readonly nic: string; readonly via: string } | undefined;
}

interface PrintedRoute {
  readonly dst: string;
  readonly prefsrc?: string;
  readonly dev?: string;
  readonly gateway?: string;
}

/** The last before that of the main table, so that the site's own rules take precedence. */
const rulePriority = 32_765;
/** systemd-networkd deletes the routes and rules of any other protocol when it reconfigures a link. */
const protocol = 'protocol kernel';

/** Makes the table of a family have these routes. Without any, its rule is removed too. @throws Failure as runOk. */
export async function setPortRoutes(
  { port, table }: { readonly port: number; readonly table: number },
  family: IpFamily,
  wanted: readonly PortRoute[],
  deadline: Deadline,
): Promise<void> {
  const options = { deadline, timeoutMs: 5000 };
  const [routes, rules] = await Promise.all([
    // This fails for a table that has never had a route.
    runToEnd('ip', ['-json', `-${family}`, 'route', 'show', 'table', `${table}`], options),
    runToEnd('ip', ['-json', `-${family}`, 'rule'], options),
  ]);
  const present = (tryCall((): PrintedRoute[] => JSON.parse(routes.stdout)) ?? []).map((one) => routeOf(one, family));
  // Without an answer, the rule is added or deleted in any case.
  const hasRule = isSilent(rules) ? wanted.length === 0 : new RegExp(`\\b${table}\\b`).test(rules.stdout);
  const rule = `priority ${rulePriority} iif lo ipproto 6 dport ${port} table ${table} ${protocol}`;
  const missing = wanted.filter((route) => !present.map(routeText).includes(routeText(route)));
  const obsolete = present.filter(({ to }) => !wanted.some((route) => route.to === to));
  const commands = [
    ...(hasRule && wanted.length === 0 ? [`rule delete ${rule}`] : []),
    ...missing.map((route) => `route replace ${routeText(route)} table ${table} ${protocol}`),
    ...obsolete.map((route) => `route delete ${routeText(route)} table ${table}`),
    ...(!hasRule && wanted.length > 0 ? [`rule add ${rule}`] : []),
  ];
  if (commands.length === 0) return;
  await runOk('ip', [`-${family}`, '-force', '-batch', '-'], { ...options, input: `${commands.join('\n')}\n` });
}

function routeOf({ dst, prefsrc, dev = '', gateway = '' }: PrintedRoute, family: IpFamily): PortRoute {
  const to = destinationNetwork(dst, `-${family}`);
  return { to, way: prefsrc === undefined ? undefined : { source: prefsrc, nic: dev, via: gateway } };
}

function routeText({ to, way }: PortRoute): string {
  if (!way) return `throw ${to}`;
  return `${to}${way.via === '' ? '' : ` via ${way.via}`} dev ${way.nic} src ${way.source}`;
}
