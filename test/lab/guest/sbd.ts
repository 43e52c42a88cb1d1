import type { LabNode } from '../node';
import { guestDisks } from './hardware';

/** Formats the SBD disk, and has sbd start with corosync on these nodes. */
export async function configureSbd(nodes: readonly LabNode[]): Promise<void> {
  // /dev/watchdog is User-Mode Linux's own, which sbd cannot use.
  const settings = [`SBD_DEVICE=${guestDisks.sbd}`, 'SBD_WATCHDOG_DEV=/dev/watchdog1', 'SBD_WATCHDOG_TIMEOUT=30'];
  await nodes[0]?.run(['sbd', '-d', guestDisks.sbd, '-1', '30', '-4', '60', 'create']);
  await Promise.all(
    nodes.map(async (node) => {
      await node.writeFile('/etc/default/sbd', `${settings.join('\n')}\n`);
      await node.writeFile('/etc/modules-load.d/softdog.conf', 'softdog\n');
      await node.run(['modprobe', 'softdog']);
      await node.run(['systemctl', '--quiet', '--no-reload', 'enable', 'sbd']);
    }),
  );
}
