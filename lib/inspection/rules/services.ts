import { type Finding, listText, mergeFindings, ok, problem, unknown, warning } from '../../findings/finding';
import { commandAfterBackup, onlyInRole, reasonsPage, remedy } from '../../findings/remedy';
import { isNfs } from '../../host/storage/mounts';
import { bootScriptPath } from '../../resources/services/http';
import { packagesText } from '../../resources/services/required/required-services';
import { flushHookFile } from '../../resources/services/xcatd/flush-hook';
import { flushUnit } from '../../resources/shared-data/flush';
import { type Check, check, takeoverCheck } from '../check';
import { NotApplicable, valueIfKnown, valueOrSkip } from '../fact';
import { seemsToServeWeb } from '../facts/services';
import { isNodeActive, settingsOrSkip, storageOrSkip } from '../preconditions';
import type { Facts } from '../queries';
import { dhcpFinding, keaDdnsFinding } from './dhcp';
import { monitoredFault } from './group-state';
import { managedActivatorFindings } from './unit-activators';

/** Checks of the management node's services, which only the cluster may start and stop. */
export const serviceChecks: readonly Check[] = [
  takeoverCheck('services-at-boot', 'no managed service starts at boot', (facts) => {
    if (facts.role === 'plain') throw new NotApplicable('this node is not set up');
    const units = valueOrSkip(facts.units);
    // makedhcp -n and makegocons enable their units. The monitor and the stop undo that, and after a crash the boot cleanup does, if the
    // node rejoins the cluster.
    const rejoins = () => valueIfKnown(facts.clusterUnits)?.some((one) => one.unit === 'pacemaker' && one.enabled);
    const enabled = units.filter((one) => one.enabled && !(one.isMaintained && rejoins())).map(({ unit }) => unit);
    const effect = 'an upgrade often enables them; they would run outside the cluster';
    return mergeFindings(
      enabled.length === 0
        ? ok(units.map(({ unit }) => unit).join(', '))
        : problem(
            { evidence: `enabled at boot: ${listText(enabled)}`, effect },
            { command: `systemctl disable ${enabled.join(' ')}` },
          ),
      ...valueOrSkip(facts.starters).managed.flatMap(managedActivatorFindings),
    );
  }),
  takeoverCheck('services-running', 'the managed services run on the active node only', (facts) => {
    if (!isNodeActive(facts)) {
      const units = valueOrSkip(facts.units);
      const running = units.filter((unit) => unit.running).map(({ unit }) => unit);
      if (running.length === 0) return ok(`stopped: ${units.map(({ unit }) => unit).join(', ')}`);
      const evidence = `run outside of the cluster: ${listText(running)}`;
      const effect = "clients may get answers from this host's own, outdated data";
      // The active node shows this too, in the passive one's verdict.
      return problem({ evidence, effect }, onlyInRole(facts.role, `systemctl stop ${running.join(' ')}`));
    }
    const services = valueOrSkip(facts.services);
    if (services.length === 0) throw new NotApplicable('the agent xcat-services has not started any service yet');
    const wrong = services.filter((service) => service.problem !== undefined);
    const refusal = seemsToServeWeb(services) ? bootScriptFinding(facts) : undefined;
    if (wrong.length === 0) return refusal ?? ok(services.map(({ name }) => name).join(', '));
    const advice = `see xcat-services in ${reasonsPage}`;
    const findings = wrong.map((one) => monitoredFault(facts, one.problem ?? '', advice, one.reasonFacts));
    return mergeFindings(...findings, refusal);
  }),
  takeoverCheck(
    'services-installed',
    'this node has the package of each service that the management node runs',
    (facts) => {
      settingsOrSkip(facts);
      const services = valueOrSkip(facts.roleServices);
      if (!services) throw new NotApplicable('the management node has not reported its services');
      if (services.missing.length === 0) return ok([...new Set(services.running.map(({ name }) => name))].join(', '));
      return problem(
        `not installed: ${packagesText(services.missing)}`,
        'install what is missing; to do without a service, add it to the parameter except of its resource',
      );
    },
  ),
  check('services-flush', 'recent writes survive a power cut', (facts) => {
    const flushing = valueOrSkip(facts.flushing);
    if (!flushing) throw new NotApplicable('the cluster does not run xcatd on this node');
    return mergeFindings(
      flushing.commands
        ? ok('xcatd flushes before it answers')
        : warning(
            `xcatd has not loaded ${flushHookFile}, so a power cut can lose what a command has reported as done`,
            'restart xcat-services, or move the management node; if that does not help, see the log of the start',
          ),
      flushing.otherWrites
        ? ok('other writes are flushed within seconds')
        : warning(
            `${flushUnit}.service does not run, so a power cut can lose the files of the last half minute`,
            remedy`${{ command: `systemctl start ${flushUnit}` }}; if that fails, see ${{ command: `journalctl -u ${flushUnit}` }}`,
          ),
    );
  }),
];

/** Checks of the configuration of single services. */
export const serviceSettingChecks: readonly Check[] = [
  check('dhcp-addresses', 'DHCP hands out virtual addresses only', dhcpFinding),
  check(
    'dhcp-ddns',
    "Kea's DDNS server is installed if xCAT needs it",
    (facts) => keaDdnsFinding(valueOrSkip(facts.missingKeaDdns)) ?? ok('it is installed'),
  ),
  check(
    'services-named',
    'BIND does not run as named-chroot or under another unit than named',
    (facts) => bindConflictFinding(valueOrSkip(facts.namedVariants)) ?? ok('no such unit runs or starts at boot'),
  ),
  check('exports-fsid', 'NFS exports of the shared data have a file system id', (facts) => {
    settingsOrSkip(facts);
    const without = valueOrSkip(facts.exportsWithoutFsid);
    if (without === undefined) throw new NotApplicable('/etc/exports names no path of the shared data');
    if (without.length === 0) return ok('each has fsid=');
    const { type } = storageOrSkip(facts);
    return exportsFinding(without, type) ?? ok(`${type} has an id that is the same on both nodes`);
  }),
  // Whatever would disrupt NFS clients in a failover. See "NFS clients" in docs/failures.md.
  check('exports-failover', 'NFS clients keep their mounts and locks at a failover', (facts) => {
    const { attach } = settingsOrSkip(facts);
    const nfs = valueOrSkip(facts.nfs);
    if (!nfs) throw new NotApplicable('no path of the shared data is exported');
    if (valueIfKnown(facts.roleServices)?.running.some(({ name }) => name === 'nfs') === false)
      throw new NotApplicable('the cluster does not run the NFS server');
    const { shared, own, missing, isTracked } = nfs;
    const active = isNodeActive(facts);
    return mergeFindings(
      ok(active ? listText(shared) : 'the active node has the exports'),
      !active &&
        shared.length > 0 &&
        warning(
          `this passive node's exports name ${listText(shared)}, and its next start replaces those lines`,
          'change them on the active node, and run the set-up here again',
        ),
      active &&
        !isTracked &&
        warning('without xcatha-clients.service, clients lose their locks at a power cut', 'unmask and start it'),
      missing.includes('nft') && warning('without nft, clients get errors during a failover', 'install nftables'),
      missing.includes('nfsdcld') &&
        warning('without nfsdcld, NFSv4 clients lose their locks', 'install or unmask nfsdcld.service'),
      isNfs(valueIfKnown(facts.storage)?.type) &&
        warning(
          'the shared directory is itself on NFS, and Linux does not support locks on an NFS re-export',
          'let clients mount from that NFS server directly',
        ),
      attach === 'symlink' &&
        warning(
          'with attach=symlink, NFSv4 clients cannot mount the paths under their usual names',
          'use attach=bind, or mount with vers=3',
        ),
      own.length > 0 &&
        warning(
          `this host also exports ${listText(own)}: an NFSv4.1 or 4.2 client that mounts both the host's own and a virtual address loses one of the mounts at a failover`,
          'mount the two with different NFS versions, or share those paths too (--share)',
        ),
    );
  }),
];

/** Reports a web server that runs, but does not deliver a file that every compute node needs. */
function bootScriptFinding({ bootScript, selinuxMode }: Facts): Finding | undefined {
  if ('why' in bootScript) return bootScript.applies === false ? undefined : unknown(bootScript.why);
  const status = bootScript.known;
  if (status === undefined || status < 400) return undefined;
  const evidence = `the web server answers with status ${status} for ${bootScriptPath}`;
  if (status === 403 && valueIfKnown(selinuxMode) === 'enforcing') {
    const effect = 'nodes cannot boot; SELinux is enforcing, and may be the cause';
    const advice =
      "see the check selinux, and the web server's error log; the file needs a type such as public_content_t";
    return problem({ evidence, effect }, advice);
  }
  // The server may refuse only this host.
  return warning(
    { evidence, effect: 'nodes that get the same answer cannot boot' },
    "see the web server's error log; if it admits only certain clients, admit the addresses of both hosts and the virtual one too",
  );
}

/** `units`: the other units of BIND that are in use. */
export function bindConflictFinding(units: readonly string[]): Finding | undefined {
  if (units.length === 0) return undefined;
  return problem(
    `${listText(units)} is not supported: xCAT and the cluster run BIND as named.service, which needs the same port`,
    [
      { command: `systemctl disable --now ${units.join(' ')}` },
      'only if site.bindconf, binddir or bindzones point into the chroot: remove them, and where xcatd runs, save the zones in /root and make them anew, without the records added by hand',
      // Before the first set-up no node is active.
      commandAfterBackup('/var/named', 'makedns -n', 'systemctl is-active xcatd >/dev/null'),
    ],
  );
}

/** `without`: the exported paths that have no fsid; `type`: their file system, which may have a UUID that serves instead. */
export function exportsFinding(without: readonly string[], type: string): Finding | undefined {
  if (without.length === 0 || /^(ext[34]|xfs)$/.test(type)) return undefined;
  const evidence = `no fsid= in /etc/exports or /etc/exports.d: ${without.join(', ')}`;
  const effect = 'clients would lose their mounts at a failover';
  return warning({ evidence, effect }, 'give each path the same fsid= on both nodes');
}
