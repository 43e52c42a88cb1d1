import { type RemovalContext, type RemovalStep, StepPlan } from '../../../changes/runner/step';
import { replaceFile } from '../../../host/files/atomic-file';
import { setTemporaryHostname, whatPinsHostname } from '../../../host/names/hostname';
import { hostsFile } from '../../../host/names/hosts-file';
import { hostsEntry, hostsSetting, isApplied } from '../../../host/names/name-service';
import { hostnameFile, staticHostname } from '../../../host/names/static-hostname';
import { editLatin1 } from '../../../host/names/text-block';
import { claimAddress } from '../../../host/network/add-address';
import { nicAddresses } from '../../../host/network/addresses';
import { findDuplicateHost, startAddressAnnouncer } from '../../../host/network/neighbours';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { Deadline } from '../../../ocf/deadline';
import { asWarning, type Log, noLog } from '../../../ocf/log';
import { fixUdpReplySource } from '../../../resources/vip/packet-rules';

// The steps of `remove --keep-address`.

const addressMs = 30_000;
/** As the defaults of xcat-vip. */
const announcements = { count: 5, intervalMs: 200 };

/** Brings the virtual addresses up again without the cluster, before xCAT starts. A run that resumes after a reboot repeats this. */
export const keepAddressStep: RemovalStep = {
  id: 'keep-address',
  title: ({ node, kept = [] }) => `${node} keeps ${kept.map(({ ip }) => ip).join(', ')}`,
  applies: ({ kept }) => kept !== undefined,

  async check(context) {
    const { kept = [] } = context;
    const held = await nicAddresses(Deadline.in(addressMs));
    for (const { ip, nic } of kept.filter((address) => !held.some((one) => one.ip === address.ip))) {
      if ((await findDuplicateHost(ip, nic, Deadline.in(addressMs))) !== undefined)
        return StepPlan.impossible(`another host answers for ${ip} on ${nic}: take the address off that host`);
    }
    const name = keptHostname(context);
    return StepPlan.todo(
      ...kept.map(({ ip, prefix, nic }) => `ip address add ${ip}/${prefix} dev ${nic}`),
      ...kept.flatMap(({ hostname }) => (hostname ? `keep the entry of ${hostname} in ${hostsFile}` : [])),
      ...(name ? [`hostname ${name}`] : []),
    );
  },

  async run({ context, warn }) {
    const { kept = [] } = context;
    const log: Log = { ...noLog, warning: warn };
    // In reverse, so that the main address gets the first line of /etc/hosts.
    for (const { ip, hostname } of kept.toReversed()) {
      if (hostname && !isApplied(hostsSetting(ip, hostname)))
        await editLatin1(hostsFile, (text = '') => `${hostsEntry(ip, hostname)}\n${text}`);
    }
    for (const address of kept) {
      const deadline = Deadline.in(addressMs);
      await claimAddress(address, await nicAddresses(deadline), true, deadline);
      // Until the next boot, the host's own address is the first of the network.
      await fixUdpReplySource(address.ip, { deadline, log });
      await startAddressAnnouncer(address, announcements.count, announcements.intervalMs).catch(
        asWarning(log, `${address.ip} could not be announced to the network`),
      );
    }
    const name = keptHostname(context);
    if (name) await setTemporaryHostname(name, Deadline.in(addressMs));
  },
};

/** This comes late, because earlier steps recognise this host's lines in the saved state by /etc/hostname. */
export const keepHostnameStep: RemovalStep = {
  id: 'keep-hostname',
  title: ({ node }) => `${node} keeps the host name of the management node`,
  applies: ({ kept }) => kept !== undefined,

  async check(context) {
    const name = keptHostname(context);
    const dependent = whatNeedsOwnName();
    if (!name)
      return StepPlan.unneeded(dependent ? `${dependent} needs the host's own name` : 'the pair has set no host name');
    if (staticHostname() === name) return StepPlan.done(`${hostnameFile} has ${name}`);
    return StepPlan.todo(`write ${name} to ${hostnameFile}; the node's name in the cluster stays ${context.node}`);
  },

  async run({ context }) {
    const name = keptHostname(context);
    if (name) await replaceFile(hostnameFile, `${name}\n`);
  },
};

/** Undefined if the host keeps its own name. */
function keptHostname({ kept }: RemovalContext): string | undefined {
  return whatNeedsOwnName() ? undefined : kept?.find(({ namesHost }) => namesHost)?.hostname;
}

/** At each boot, sbd takes the host name for the name of its slot. */
function whatNeedsOwnName(): string | undefined {
  return whatPinsHostname() ?? (unitProcesses('sbd').length > 0 ? 'SBD' : undefined);
}
