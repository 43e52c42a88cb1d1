import { primitives, valuesOf } from '../../host/cluster/cib';
import { corosyncNodes } from '../../host/corosync';
import { namesOfHosts } from '../../host/names/nameservice';
import { isIPv4, sameIp, sameNetwork } from '../../host/network/ipaddress';
import { engineOf } from '../../xcat/data/cfgloc';
import {
  assignment,
  missingMaster,
  untrusted,
  type WrongAttribute,
  wrongServers,
  wrongSiteAttributes,
  wrongTftpServers,
} from '../../xcat/tables';
import { known, seen } from '../fact';
import type { Tables } from '../facts/xcat';
import { type Finding, listText, ok, problem, warning } from '../finding';
import { type Check, check, type Look, requireActive, theSettings } from '../site';

/** Of a table with thousands of nodes only the first ones are named. */
const shownRows = 5;

/** xCAT itself, and what of its tables has to name the virtual address. */
export const xcatChecks: readonly Check[] = [
  check('xcat-installed', 'xCAT is installed and configured', ({ missingOfXcat, versions }) => {
    if (missingOfXcat.length > 0)
      return problem(missingOfXcat.join('; '), 'install the version that the other node has');
    return ok('known' in versions ? `version ${versions.known.xcatVersion}` : versions.why);
  }),
  check('xcatd-answers', 'xcatd answers, on the right database', (look) => {
    requireActive(look);
    if (!('known' in look.xcatd))
      return problem(look.xcatd.why, 'docs/exit-reasons.md, xcat-services; crm_mon -1rf says what the cluster does');
    const { engine, host } = look.xcatd.known;
    const { database } = theSettings(look);
    if (engineOf(engine) === database) return ok(`${engine}${host ? ` at ${host}` : ''}`);
    return problem(
      `xcatd works on ${engine}, the group says ${database}`,
      'check /etc/xcat/cfgloc: this is not the right data',
    );
  }),
  check('tables-address', "xCAT's tables name the virtual address, and no address of one node alone", (look) =>
    attributesFinding(look),
  ),
  check('site-domain', 'site.domain is set', (look) => {
    const domain = theTables(look).site.find(({ key }) => key === 'domain')?.value;
    if (domain) return ok(domain);
    return warning(
      'site.domain is not set',
      'without it there is no DNS of xCAT, and named is left alone: chdef -t site domain=DOMAIN',
    );
  }),
  check('policy-trust', 'both nodes and the management node are trusted', (look) => {
    const { hostname } = theSettings(look);
    const names = [
      ...(seen(look.cluster)?.clusterNodes ?? []),
      ...(hostname ? [hostname.split('.')[0] ?? hostname] : []),
    ];
    const missing = untrusted(theTables(look).policy, names);
    if (missing.length === 0) return ok(names.join(', '));
    return warning(
      `no policy rule trusts ${listText(missing)}`,
      'run xcatha-setup on this node again: it adds the rules',
    );
  }),
];

/** Judges the attributes that have to name the virtual address: all of them and whether an xcatmaster is missing, or `only` some. */
export function attributesFinding(look: Look, only?: (wrong: WrongAttribute) => boolean): Finding {
  const { ip } = theSettings(look);
  const { site, networks, noderes, hosts } = theTables(look);
  const own = ownAddresses(look);
  const clusterNodes = seen(look.cluster)?.clusterNodes ?? [];
  const stay = [...own, ...namesOfHosts(known(look.names).hosts, clusterNodes, known(look.addresses), ip)];
  const needed = [...wrongSiteAttributes(site, noderes, ip, stay), ...wrongTftpServers(networks, ip, stay)];
  const named = [...needed, ...wrongServers(networks, noderes, ip, stay)];
  const wrong = only ? named.filter(only) : [...named, ...missingMaster(networks, noderes, hosts, ip, stay)];
  if (wrong.length === 0) return ok(`${ip}, where xCAT needs it`);
  const shown = wrong.slice(0, shownRows);
  const more = wrong.length > shown.length ? ` and ${wrong.length - shown.length} more` : '';
  return (wrong.some((one) => needed.includes(one)) ? problem : warning)(
    `${shown.map(wrongText).join(', ')}${more}`,
    `so that they are still right after a failover: ${shown.map(correction).join('; ')}`,
  );
}

/** The same for one attribute of the site table; where it is right, the evidence is its value. */
export function siteFinding(look: Look, name: string): Finding {
  const finding = attributesFinding(look, ({ table, attribute }) => table === 'site' && attribute === name);
  if (finding.severity !== 'ok') return finding;
  return ok(theTables(look).site.find(({ key }) => key === name)?.value || 'not set');
}

/** The tables, on the management node. @throws NotApplicable elsewhere, Error where xcatd does not give them. */
function theTables(look: Look): Tables {
  requireActive(look);
  return known(look.tables);
}

function wrongText({ table, object, attribute, found, wanted }: WrongAttribute): string {
  const where = table === 'site' ? 'site' : `${table} ${object}`;
  const kind = attribute === 'master' && !isIPv4(found) ? ', which is no address' : '';
  return `${where}: ${attribute} is ${found || 'empty'}${kind}, expected ${wanted}`;
}

function correction(wrong: WrongAttribute): string {
  const { table, object, attribute, wanted } = wrong;
  if (table === 'noderes') return `chtab node=${object} noderes.${attribute}=${wanted}, then nodeset for these nodes`;
  return `chdef -t ${table === 'site' ? 'site' : `network -o ${object}`} ${assignment(wrong)}`;
}

/** The nodes' own addresses, which stay behind when the management node moves. */
function ownAddresses(look: Look): string[] {
  const { ip } = theSettings(look);
  const held = known(look.addresses).map((address) => address.ip);
  const listed = corosyncNodes(look.corosync ?? '').flatMap(({ address }) => address ?? []);
  const virtual = [ip, ...virtualAddresses(look)];
  return [...new Set([...held, ...listed])].filter(
    (one) => !virtual.some((other) => sameIp(one, other)) && !sameNetwork(one, '127.0.0.1', 8),
  );
}

/** Those of all resources of the agent xcat-vip: a site may have a second one. */
function virtualAddresses(look: Look): string[] {
  const cib = seen(look.cluster)?.cib;
  const resources = cib ? primitives(cib).filter(({ attributes }) => attributes.type === 'xcat-vip') : [];
  return resources.flatMap((resource) => valuesOf(resource, 'instance_attributes').ip ?? []);
}
