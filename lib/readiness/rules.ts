import { ageText, type Finding, listText, problem, unknown, warning } from '../findings/finding';
import { remedy } from '../findings/remedy';
import { isSamePort, portText } from '../host/network/sockets';
import type { VirtualAddress } from '../host/network/virtual-address';
import { valueIfKnown, valueOrSkip } from '../inspection/fact';
import { allVirtualAddresses } from '../inspection/facts/settings';
import { clusterOrSkip, settingsOrSkip } from '../inspection/preconditions';
import { promotionObstacles } from '../inspection/rules/fence-peer';
import { canFenceWithout } from '../inspection/rules/node-loss';
import { clockAdvice, clockToleranceSeconds } from '../inspection/rules/node-mismatches';
import { isOrWillBeEnforcing, storageWithoutLabelsFinding } from '../inspection/rules/selinux';
import { interfaceFinding } from '../inspection/rules/vip';
import { isConsoleServer } from '../resources/services/consoles';
import type { ReadinessFacts } from './facts';
import { portsText } from './firewall';
import { staleSeconds } from './messages';
import type { NeededService } from './requirements';
import { timerAdvice } from './verdict';

/** The rules that only the readiness test has: they compare a passive node with what the active one runs now. Each returns what is wrong. */
export const readinessRules: Readonly<Record<string, (facts: ReadinessFacts) => Finding[]>> = {
  // The other nodes cannot see this node's handler, or its host name.
  'drbd-settings': (facts) => {
    const cluster = valueIfKnown(facts.cluster);
    return cluster ? promotionObstacles(cluster, cluster.node) : [];
  },
  selinux: labelFindings,
  'standby-units': (facts) => [...unitFindings(facts), ...requirementFindings(facts)],
  'standby-programs': programFindings,
  'standby-fencing': fenceAgentFindings,
  'standby-web-server': (facts) => {
    const found = valueOrSkip(facts.webServerError);
    if (!found) return valueOrSkip(facts.webFaults);
    const advice = remedy`correct it until this succeeds: ${{ command: found.command }}`;
    return [problem(`the web server rejects its configuration: ${found.error}`, advice)];
  },
  'standby-gateway': (facts) => valueOrSkip(facts.gatewayFaults),
  'standby-modules': (facts) => {
    const failure = valueOrSkip(facts.moduleFailure);
    return failure
      ? [problem(`xcatd cannot load the Perl module ${failure.name}: ${failure.error}`, 'install its package')]
      : [];
  },
  'standby-locales': (facts) =>
    valueOrSkip(facts.missingLocales).map((locale) =>
      problem(
        `PostgreSQL needs the locale ${locale}, which is not installed`,
        'generate it (locale-gen), or install its glibc-langpack',
      ),
    ),
  'standby-paths': (facts) =>
    valueOrSkip(facts.missingPaths).map(({ unit, path }) =>
      problem(
        `the configuration of ${unit} names ${path}, which is neither shared nor on this node`,
        `run xcatha-setup on ${facts.exchanged.activeNode} to share it; if its plan does not, copy it from there with its owner`,
      ),
    ),
  'standby-accounts': accountFindings,
  'standby-ports': portFindings,
  'standby-firewall': (facts) => {
    const { activeNode, blocked } = facts.exchanged;
    if (blocked.length === 0) return [];
    const commands = valueIfKnown(facts.firewalld)?.commands.map((command) => ({ command })) ?? [];
    const advice =
      commands.length > 0
        ? remedy`open them: ${commands}`
        : `allow traffic from the compute nodes, and from ${activeNode}, which sends the test packets`;
    return [problem(`the firewall blocks ${portsText(blocked)}`, advice)];
  },
  'standby-link': (facts) => [interfaceFinding(settingsOrSkip(facts), valueOrSkip(facts.link)) ?? []].flat(),
  'standby-mount': (facts) => {
    const { agents, types } = valueOrSkip(facts.mountNeeds);
    return [
      ...agents.map((agent) => problem(`the resource agent ${agent} is missing`, 'install its package')),
      ...valueOrSkip(facts.disks).faults,
      ...types.map((type) =>
        problem(
          `${type} file systems cannot be mounted`,
          `install mount.${type}, or the modules of the running kernel`,
        ),
      ),
    ];
  },
  'standby-data': ({ knowsNewerData, exchanged: { activeNode } }) => {
    if (!knowsNewerData) return [];
    const evidence = `this node knows of newer data than ${activeNode} serves, so it would refuse a takeover`;
    const advice = [
      `check that ${activeNode} has the current data, and not an old disk, snapshot or replica`,
      `if it can write there, ${activeNode} marks its copy as the newest within two minutes`,
    ];
    return [problem(evidence, advice)];
  },
  'standby-clock': ({ exchanged: { activeNode, clockAhead } }) => {
    if (Math.abs(clockAhead) <= clockToleranceSeconds) return [];
    const how = `${Math.round(Math.abs(clockAhead))} s ${clockAhead > 0 ? 'ahead of' : 'behind'}`;
    return [warning(`the clock is at least ${how} that of ${activeNode}`, clockAdvice)];
  },
  'nodes-reporting': ({ exchanged: { activeNode, unansweredSeconds = 0 } }) => {
    if (unansweredSeconds < staleSeconds) return [];
    const evidence = `the test is incomplete, because ${activeNode} has not answered for ${ageText(unansweredSeconds)}`;
    return [warning(evidence, timerAdvice(activeNode))];
  },
};

/** The services to judge: not those that services-installed reports, nor a console server that the other one replaces here. */
function servicesHere(facts: ReadinessFacts): NeededService[] {
  const missing = valueIfKnown(facts.roleServices)?.missing ?? [];
  const isReplaced = ({ name }: NeededService) => isConsoleServer(name) && !facts.consoleServers.includes(name);
  return valueOrSkip(facts.needs).services.filter(
    (one) => !missing.some(({ name }) => name === one.name) && !isReplaced(one),
  );
}

function labelFindings(facts: ReadinessFacts): Finding[] {
  if (!isOrWillBeEnforcing(valueOrSkip(facts.selinuxMode))) return [];
  const { labelFault } = valueOrSkip(facts.needs);
  if (labelFault === undefined) return [];
  if (labelFault === 'storage') return [storageWithoutLabelsFinding('the shared storage')];
  const { activeNode } = facts.exchanged;
  if (labelFault === 'unknown') {
    const check = { command: 'xcatha-setup check', host: activeNode };
    return [unknown(`${activeNode} could not read the SELinux labels of the shared data`, remedy`see why: ${check}`)];
  }
  const setUp = { command: 'xcatha-setup', host: activeNode };
  const evidence = 'SELinux would deny the services their files, because the shared data lacks labels';
  return labelFault === 'disabled'
    ? [problem(`${evidence}: ${activeNode} has SELinux disabled`, remedy`enable it there, then set them: ${setUp}`)]
    : [problem(evidence, remedy`set them: ${setUp}`)];
}

function unitFindings(facts: ReadinessFacts): Finding[] {
  const needed = servicesHere(facts).flatMap(({ units }) => units);
  const units = [
    ...valueOrSkip(facts.neededUnits).filter(({ name }) => needed.includes(name)),
    ...valueOrSkip(facts.siteUnits),
  ];
  return units
    .filter(({ installed }) => !installed)
    .map(({ name }) =>
      problem(
        `the unit ${name} is masked, missing or invalid`,
        remedy`unmask it, or install its package; this says which: ${{ command: `systemctl status ${name}` }}`,
      ),
    );
}

function requirementFindings(facts: ReadinessFacts): Finding[] {
  return valueOrSkip(facts.missingRequirements).map(({ unit, requiredBy }) =>
    problem(
      `${requiredBy} requires the unit ${unit}, which is masked, missing or invalid`,
      `install or unmask it as on ${facts.exchanged.activeNode}, or remove that dependency on both hosts`,
    ),
  );
}

function programFindings(facts: ReadinessFacts): Finding[] {
  const names = servicesHere(facts).map(({ name }) => name);
  return valueOrSkip(facts.programFaults)
    .filter(({ service }) => names.includes(service))
    .map(({ service, fault }) =>
      problem(`${service} cannot start: ${fault}`, `install the packages that ${facts.exchanged.activeNode} has`),
    );
}

function fenceAgentFindings(facts: ReadinessFacts): Finding[] {
  const { activeNode } = facts.exchanged;
  const ids = facts.devicesWithoutAgent.map(({ id }) => id);
  if (ids.length === 0 || canFenceWithout(clusterOrSkip(facts), ids, activeNode, facts.corosync ?? '')) return [];
  return facts.devicesWithoutAgent.map(({ id, agent }) =>
    problem(`${activeNode} cannot be fenced from here: ${id} needs ${agent}, which is missing`, 'install its package'),
  );
}

/** Only the names must exist. UIDs and GIDs may differ, because a start changes the owner of the DNS, DHCP and database files. */
function accountFindings(facts: ReadinessFacts): Finding[] {
  const accounts = valueOrSkip(facts.accounts);
  return servicesHere(facts).flatMap((service) => {
    const missing = [
      ...service.users.filter((name) => !(name in accounts.users)).map((name) => `the user ${name}`),
      ...service.groups.filter((name) => !(name in accounts.groups)).map((name) => `the group ${name}`),
    ];
    return missing.length === 0 ? [] : [problem(`${service.name} lacks ${listText(missing)}`, 'reinstall its package')];
  });
}

/** Reports processes that hold a needed port. The management node's own units and in.tftpd do not count, since a start stops them. */
function portFindings(facts: ReadinessFacts): Finding[] {
  const virtual = allVirtualAddresses(settingsOrSkip(facts));
  const own = valueOrSkip(facts.units).map(({ unit }) => unit);
  const holders = valueOrSkip(facts.portHolders)
    .filter(({ unit = '', program }) => !own.includes(unit) && program !== 'in.tftpd')
    .filter((holder) => virtual.some(({ nic }) => (holder.nic ?? nic) === nic));
  return holders.flatMap((holder) => {
    const collides = ({ address }: { readonly address: string }) =>
      [address, holder.address].includes('*') || address === holder.address;
    const service = valueOrSkip(facts.needs).services.find((needed) =>
      essentialSockets(needed, virtual).some((one) => isSamePort(one, holder) && collides(one)),
    );
    if (!service) return [];
    const who = `process ${holder.pid} (${holder.program}${holder.unit ? `, unit ${holder.unit}` : ''})`;
    return [problem(`${portText(holder)} of ${service.name} is held by ${who}`, 'stop it, or give it another port')];
  });
}

/** named binds to each address by itself, and does without one that is taken. The other services would not start. */
function essentialSockets(
  { name, sockets }: NeededService,
  virtual: readonly VirtualAddress[],
): NeededService['sockets'] {
  if (name !== 'named') return sockets;
  return sockets.filter(({ address }) => virtual.some(({ ip }) => ['*', ip, `[${ip}]`].includes(address)));
}
