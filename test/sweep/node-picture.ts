import { type AgentNode, sharedDirectory } from '../conformance/agent-node';
import { waitUntil } from '../lab/processes';
import type { SweptDatabase } from './databases';

/** The state of a node as text, by aspect. */
export type NodeSnapshot = Readonly<Record<string, string>>;

const whatIsThere = '-type f -exec sha256sum {} + -o -printf "%p %y %U:%G %m %l\\n"';

/**
 * Commands with stable output for everything that an action may change. Files in /etc that a start regenerates are not compared by content.
 */
const parts: Readonly<Record<string, string>> = {
  names:
    'cd /etc && sha256sum hosts resolv.conf nsswitch.conf hostname && stat -c "%n %U:%G %a" hosts resolv.conf nsswitch.conf && hostname',
  addresses: 'ip -o address show | sed "s/ valid_lft.*//"',
  // makedhcp renames dhcpd.conf before writing the new one. After a kill in between, it is missing until the next start.
  'files in /etc': 'find /etc -xdev ! -path "/etc/dhcp/dhcpd.conf*" -printf "%p %y %U:%G %m %l\\n" | sort',
  'top directories': 'find / /root /var/lib -maxdepth 1 -printf "%p %y %m %l\\n" | sort',
  "xCAT's directories": `find /install /etc/xcat /root/.xcat /tftpboot -xdev \\( ${whatIsThere} \\) | sort`,
  mounts: 'cut -d" " -f4,5 /proc/self/mountinfo | sort',
  // Each start and stop raises the generation. xcatha-clients fills the caches at any time, and a dead process's lock holds nothing.
  // Whether xcatd was slow to answer depends on the machine's load.
  'what is remembered': `find /run/resource-agents /var/lib/xcatha -type f ! -name "*generation*" ! -name "*host-file-readings*" ! -name "*file-tables*" \
      ! -name "*ssh-networks*" ! -name "*.lock" ! -name "standstill+xcatd*" -exec sha256sum {} + | sort`,
  'drop-ins': 'find /run/systemd/system -printf "%p %y\\n" | sort',
  units:
    'systemctl show -p Id -p ActiveState -p Restart -p DropInPaths -p NeedDaemonReload xcatd named isc-dhcp-server conserver-server apache2 xcatha-flush | sed s/=failed/=inactive/',
  // Ignores zombies (<defunct>) and exiting processes ([sh]). xcatha-flush has short-lived children, and is compared as a unit.
  processes: 'ps -eo args= | grep -vE "^(ps|sh|sort|grep)( |$)|<defunct>|^\\[|internal flush$|^/bin/sync " | sort',
  // A missing record is equivalent to a released one.
  owner: `grep -o '"state":"held"' ${sharedDirectory}/.xcatha/owner.json || echo free`,
};

/**
 * Takes a snapshot of a node and its shared directory. Omits the owner files, including partly written ones, and the files that DNS, DHCP,
 * xcatha-clients and the `running` database write.
 */
export async function nodeSnapshot({ node }: AgentNode, running: SweptDatabase | undefined): Promise<NodeSnapshot> {
  const left = [
    './.xcatha/owner.*',
    './.xcatha/.new-owner*',
    './.xcatha/luggage/connections',
    './var/lib/bind/*',
    './var/lib/dhcp/*',
    ...(running?.files ?? []),
  ];
  const prune = left.map((pattern) => `-path "${pattern}"`).join(' -o ');
  const data = `cd ${sharedDirectory} && find . \\( ${prune} \\) -prune -o \\( ${whatIsThere} \\) | sort`;
  const all = { ...parts, 'shared data': data };
  const texts = (await node.run(['sh', '-c', Object.values(all).join('\nprintf "\\0"\n'), 'picture'])).split('\0');
  return Object.fromEntries(Object.keys(all).map((name, index) => [name, texts[index] ?? '']));
}

/** Takes a snapshot once the agents' background processes have exited. */
export async function settledSnapshot(
  agents: AgentNode,
  running: SweptDatabase | undefined,
  timeoutMs: number,
): Promise<NodeSnapshot> {
  let snapshot = await nodeSnapshot(agents, running);
  const settled = async () => {
    if (!/xcatha internal|arping/.test(snapshot.processes ?? '')) return true;
    snapshot = await nodeSnapshot(agents, running);
    return false;
  };
  await waitUntil(settled, timeoutMs, 'no agent works in the background');
  return snapshot;
}

/** The lines that differ between two snapshots, by aspect. */
export function differences(before: NodeSnapshot, after: NodeSnapshot): string[] {
  return Object.keys(before).flatMap((part) => {
    const [old, now] = [before[part]?.split('\n') ?? [], after[part]?.split('\n') ?? []];
    const lost = old.filter((line) => !now.includes(line)).map((line) => `-${line}`);
    const found = now.filter((line) => !old.includes(line)).map((line) => `+${line}`);
    if (lost.length + found.length > 0) return [`${part}: ${[...lost, ...found].join('; ')}`];
    return before[part] === after[part] ? [] : [`${part}: other order, or other number`];
  });
}
