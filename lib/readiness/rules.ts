import { isSamePort, portText } from '../host/network/sockets';
import { isConsoleServer } from '../services/consoles';
import { valueIfKnown, valueOrSkip } from '../site/fact';
import { accountDifferences, interfaceDifferences } from '../site/facts/node-differences';
import { ageText, type Finding, listText, problem, warning } from '../site/finding';
import { clockToleranceSeconds, versionProblems } from '../site/rules/agreement';
import { interfaceFinding } from '../site/rules/vip';
import { clusterOrSkip, settingsOrSkip } from '../site/site';
import type { ReadinessFacts } from './facts';
import { portsText } from './firewall';
import { staleSeconds } from './messages';
import type { NeededService } from './needs';
import { timerAdvice } from './verdict';

/**
 * The rules that only the readiness test has: they compare a passive node with what the active one runs now. Each returns what is wrong.
 * Those named nodes-* judge the present state, where the check of that name judges what the nodes recorded at their set-up.
 */
export const readinessRules: Readonly<Record<string, (look: ReadinessFacts) => Finding[]>> = {
  'standby-units': unitFindings,
  'standby-programs': programFindings,
  'standby-web-server': (look) => {
    const found = valueOrSkip(look.webServerError);
    return found
      ? [
          problem(
            `the web server rejects its configuration: ${found.error}`,
            `correct it until ${found.command} succeeds`,
          ),
        ]
      : valueOrSkip(look.webFaults);
  },
  'standby-gateway': (look) => valueOrSkip(look.gatewayFaults),
  'standby-modules': (look) => {
    const failure = valueOrSkip(look.moduleFailure);
    return failure
      ? [problem(`xcatd cannot load the Perl module ${failure.name}: ${failure.error}`, 'install its package')]
      : [];
  },
  'standby-locales': (look) =>
    valueOrSkip(look.missingLocales).map((locale) =>
      problem(
        `PostgreSQL needs the locale ${locale}, which is not installed`,
        'generate it (locale-gen), or install its glibc-langpack',
      ),
    ),
  'standby-paths': (look) =>
    valueOrSkip(look.missingPaths).map(({ unit, path }) =>
      problem(
        `the configuration of ${unit} names ${path}, which is neither shared nor on this node`,
        `run xcatha-setup on ${look.exchanged.activeNode} to share it; if its plan does not, copy it from there with its owner`,
      ),
    ),
  'standby-accounts': accountFindings,
  'standby-ports': portFindings,
  'standby-firewall': (look) => {
    const { activeNode, blocked } = look.exchanged;
    if (blocked.length === 0) return [];
    // As text, which a node with an earlier release can show.
    const advice =
      valueIfKnown(look.firewalld)?.commands.join('; ') ||
      `let in the compute nodes, and ${activeNode}, which sends the test packets`;
    return [problem(`the firewall blocks ${portsText(blocked)}`, advice)];
  },
  'standby-link': (look) => [interfaceFinding(settingsOrSkip(look), valueOrSkip(look.link)) ?? []].flat(),
  'standby-mount': (look) => {
    const { agents, devices, types } = valueOrSkip(look.mountNeeds);
    return [
      ...agents.map((agent) => problem(`the resource agent ${agent} is missing`, 'install its package')),
      ...devices.map((device) =>
        problem(`the shared device ${device} is missing`, 'check the connection to the storage'),
      ),
      ...types.map((type) =>
        problem(
          `${type} file systems cannot be mounted`,
          `install mount.${type}, or the modules of the running kernel`,
        ),
      ),
    ];
  },
  'standby-clock': ({ exchanged: { activeNode, clockAhead } }) => {
    if (Math.abs(clockAhead) <= clockToleranceSeconds) return [];
    const how = `${Math.round(Math.abs(clockAhead))} s ${clockAhead > 0 ? 'ahead of' : 'behind'}`;
    return [warning(`the clock is at least ${how} that of ${activeNode}`, 'correct both clocks (chronyc makestep)')];
  },
  'nodes-reporting': ({ exchanged: { activeNode, unansweredSeconds = 0 } }) => {
    if (unansweredSeconds < staleSeconds) return [];
    const evidence = `the test is incomplete, because ${activeNode} has not answered for ${ageText(unansweredSeconds)}`;
    return [warning(evidence, timerAdvice(activeNode))];
  },
  'nodes-versions': (look) =>
    versionProblems(valueOrSkip(look.versions), valueOrSkip(look.needs).versions, look.exchanged.activeNode),
  'nodes-accounts': ownerFindings,
  'nodes-interfaces': tableInterfaceFindings,
};

/** The services to judge: not those that services-installed reports, nor a console server that the other one replaces here. */
function servicesHere(look: ReadinessFacts): NeededService[] {
  const missing = valueIfKnown(look.roleServices)?.missing ?? [];
  const isReplaced = ({ name }: NeededService) => isConsoleServer(name) && !look.consoleServers.includes(name);
  return valueOrSkip(look.needs).services.filter(
    (one) => !missing.some(({ name }) => name === one.name) && !isReplaced(one),
  );
}

function unitFindings(look: ReadinessFacts): Finding[] {
  const needed = servicesHere(look).flatMap(({ units }) => units);
  const units = [
    ...valueOrSkip(look.neededUnits).filter(({ name }) => needed.includes(name)),
    ...valueOrSkip(look.followingUnits),
  ];
  return units
    .filter(({ installed }) => !installed)
    .map(({ name }) =>
      problem(
        `the unit ${name} is masked, missing or invalid`,
        `unmask it, or install its package; systemctl status ${name} says which`,
      ),
    );
}

function programFindings(look: ReadinessFacts): Finding[] {
  const names = servicesHere(look).map(({ name }) => name);
  return valueOrSkip(look.programFaults)
    .filter(({ service }) => names.includes(service))
    .map(({ service, fault }) =>
      problem(`${service} cannot start: ${fault}`, `install the packages that ${look.exchanged.activeNode} has`),
    );
}

/** Only the names must exist. UIDs and GIDs may differ, because a start changes the owner of the DNS, DHCP and database files. */
function accountFindings(look: ReadinessFacts): Finding[] {
  const accounts = valueOrSkip(look.accounts);
  return servicesHere(look).flatMap((service) => {
    const missing = [
      ...service.users.filter((name) => !(name in accounts.users)).map((name) => `the user ${name}`),
      ...service.groups.filter((name) => !(name in accounts.groups)).map((name) => `the group ${name}`),
    ];
    return missing.length === 0 ? [] : [problem(`${service.name} lacks ${listText(missing)}`, 'reinstall its package')];
  });
}

/** Reports processes that hold a needed port. The management node's own units and in.tftpd do not count, since a start stops them. */
function portFindings(look: ReadinessFacts): Finding[] {
  const { nic } = settingsOrSkip(look);
  const own = valueOrSkip(look.units).map(({ unit }) => unit);
  const holders = valueOrSkip(look.portHolders).filter(
    (holder) => !own.includes(holder.unit ?? '') && holder.program !== 'in.tftpd' && (holder.nic ?? nic) === nic,
  );
  return holders.flatMap((holder) => {
    const collides = ({ address }: { readonly address: string }) =>
      [address, holder.address].includes('*') || address === holder.address;
    const service = valueOrSkip(look.needs).services.find(({ sockets }) =>
      sockets.some((one) => isSamePort(one, holder) && collides(one)),
    );
    if (!service) return [];
    const who = `process ${holder.pid} (${holder.program}${holder.unit ? `, unit ${holder.unit}` : ''})`;
    return [problem(`${portText(holder)} of ${service.name} is held by ${who}`, 'stop it, or give it another port')];
  });
}

function ownerFindings(look: ReadinessFacts): Finding[] {
  const { owners } = valueOrSkip(look.needs);
  if (!owners) return [];
  const nodes = [
    { node: look.exchanged.activeNode, accounts: owners.accounts },
    { node: clusterOrSkip(look).node, accounts: valueOrSkip(look.accounts) },
  ];
  return accountDifferences(owners, nodes, settingsOrSkip(look).directory).map(({ text, advice }) =>
    warning(text, advice),
  );
}

/** An interface that the active node lacks too makes no difference in a failover. */
function tableInterfaceFindings(look: ReadinessFacts): Finding[] {
  const { interfaces, addresses } = valueOrSkip(look.needs);
  if (!interfaces) return [];
  const { hostname, ip } = settingsOrSkip(look);
  const { node } = clusterOrSkip(look);
  const active = { node: look.exchanged.activeNode, addresses };
  const own = { node, addresses: valueOrSkip(look.addresses).filter(({ nic }) => !look.linksDown.includes(nic)) };
  const anyway = interfaceDifferences(interfaces, [active, { node, addresses }], hostname, ip).map(({ text }) => text);
  return interfaceDifferences(interfaces, [active, own], hostname, ip)
    .filter(({ text }) => text.includes(`on ${node}`) && !anyway.includes(text))
    .map(({ text, advice }) => problem(text, `bring it up with its address, or name another one: ${advice}`));
}
