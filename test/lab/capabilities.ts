import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

// A container's root is the host's root, so what a capability allows in a node, it allows on the host's kernel. docs/lab.md lists those
// that remain.

/** The capabilities that no process in a container has. They go by number, because older programs do not know every name. */
const dropped = {
  CAP_SYS_MODULE: 16,
  CAP_SYS_RAWIO: 17,
  CAP_SYS_PACCT: 20,
  CAP_SYS_TIME: 25,
  CAP_SYS_TTY_CONFIG: 26,
  CAP_AUDIT_CONTROL: 30,
  CAP_MAC_OVERRIDE: 32,
  CAP_MAC_ADMIN: 33,
  CAP_SYSLOG: 34,
  CAP_WAKE_ALARM: 35,
  CAP_BLOCK_SUSPEND: 36,
  CAP_AUDIT_READ: 37,
  CAP_PERFMON: 38,
  CAP_BPF: 39,
  CAP_CHECKPOINT_RESTORE: 40,
};

function droppedNumbers(): number[] {
  const last = Number(readFileSync('/proc/sys/kernel/cap_last_cap', 'utf8'));
  return Object.values(dropped).filter((number) => number <= last);
}

/** The options of systemd-nspawn that set a container's capabilities. */
export function capabilityOptions(): string[] {
  return ['--capability=all', `--drop-capability=${droppedNumbers().join(',')}`];
}

/** A command with only a container's capabilities. Use it for `nsenter` and `chroot`, which would bring the host's into a node. */
export function confined(argv: readonly string[]): [program: string, args: string[]] {
  const without = droppedNumbers().map((number) => `-cap_${number}`);
  // Root regains at each exec whatever is in either set.
  return ['/usr/bin/setpriv', [`--bounding-set=${without}`, `--inh-caps=${without}`, '--', ...argv]];
}

/** Debian's unit skips chronyd without CAP_SYS_TIME, which the profiles' `chronyd -x` does not need. */
export function letChronyStart(root: string): void {
  const unit = join(root, 'usr/lib/systemd/system/chrony.service');
  if (existsSync(unit)) writeFileSync(unit, readFileSync(unit, 'utf8').replace(/^ConditionCapability=.*\n/m, ''));
}
