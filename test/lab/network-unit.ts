import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Writes a unit onto a disk that runs these commands early in each boot. */
export function writeNetworkUnit(disk: string, name: string, commands: readonly string[][]): void {
  const wants = join(disk, '/etc/systemd/system/sysinit.target.wants');
  mkdirSync(wants, { recursive: true, mode: 0o755 });
  writeFileSync(join(wants, '..', `${name}.service`), networkUnit(commands), { mode: 0o644 });
  rmSync(join(wants, `${name}.service`), { force: true });
  symlinkSync(`../${name}.service`, join(wants, `${name}.service`));
}

/** A node sets its own address when it boots, as a real one would. */
function networkUnit(commands: readonly string[][]): string {
  const lines = ['[Unit]', 'Description=Address of this node', 'DefaultDependencies=no'];
  lines.push('Wants=network-pre.target', 'Before=network-pre.target network.target', '[Service]');
  lines.push('Type=oneshot', 'RemainAfterExit=yes');
  lines.push(...commands.map((command) => `ExecStart=${command.join(' ')}`));
  return `${lines.join('\n')}\n`;
}
