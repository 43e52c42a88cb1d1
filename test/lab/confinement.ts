import { readFileSync } from 'node:fs';
import { test } from 'tap';
import type { Lab } from './lab';

/** The kernel's capabilities, in the order of their bits. Those with a minus are the ones that a container must not have. */
const capabilities =
  `chown dac_override dac_read_search fowner fsetid kill setgid setuid setpcap linux_immutable net_bind_service
  net_broadcast net_admin net_raw ipc_lock ipc_owner -sys_module -sys_rawio sys_chroot sys_ptrace -sys_pacct sys_admin sys_boot sys_nice
  sys_resource -sys_time -sys_tty_config mknod lease audit_write -audit_control setfcap -mac_override -mac_admin -syslog -wake_alarm
  -block_suspend -audit_read -perfmon -bpf -checkpoint_restore`.split(/\s+/);

/** The forbidden capabilities in any set of a process, from its /proc/PID/status. One that is newer than the list counts too. */
function forbiddenIn(status: string): string[] {
  const sets = [...status.matchAll(/^Cap(?:Inh|Prm|Eff|Bnd|Amb):\s+(\w+)$/gm)].map(([, hex]) => BigInt(`0x${hex}`));
  if (sets.length !== 5) throw new Error(`not the status of a process: ${status}`);
  const bits = [...sets.reduce((all, set) => all | set).toString(2)].reverse();
  const held = bits.flatMap((bit, number) => (bit === '1' ? [capabilities[number] ?? `-${number}`] : []));
  return held.filter((name) => name.startsWith('-'));
}

/** Only reads: a test that tried to set the clock would set the host's on the day that it fails. */
export function testConfinement(lab: () => Lab): void {
  test("no process in a container may set the host's clock, load a module or change the host's kernel settings", async (t) => {
    for (const machine of [...lab().nodes, lab().outside]) {
      const init = readFileSync(`/proc/${machine.initPid()}/status`, 'utf8');
      t.strictSame(forbiddenIn(init), [], `init of ${machine.address}`);
      const command = await machine.run(['cat', '/proc/self/status']);
      t.strictSame(forbiddenIn(command), [], `a command in ${machine.address}`);
      const writable = 'for path; do if test -w "$path"; then echo "$path"; fi; done';
      const paths = [
        '/proc/sys/vm/swappiness',
        '/proc/sysrq-trigger',
        '/sys/kernel',
        '/dev/kmsg',
        '/dev/rtc0',
        '/dev/mem',
      ];
      t.equal(await machine.run(['sh', '-c', writable, 'sh', ...paths]), '', `settings in ${machine.address}`);
    }
  });
}
