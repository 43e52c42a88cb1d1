import { existsSync } from 'node:fs';
import type { Deadline } from '../../ocf/deadline';
import { installFile, removeFile } from '../files/atomic-file';
import { dropInFiles, iniSetting } from '../files/ini-file';
import { isInstalled, runOk } from '../programs/run';
import { unitProcesses } from '../programs/unit-processes';

// NetworkManager rewrites /etc/resolv.conf whenever a connection changes, and resets the host name when it restarts or an address changes.
// A file in its runtime configuration turns both off. No connection is touched: reapplying one removes the virtual address.

const runtimeFile = '/run/NetworkManager/conf.d/zz-xcatha.conf';

/**
 * Stops NetworkManager from managing the items that are true, and lets it manage the others again. It reads `hostname-mode` only when it
 * starts, so until then its dispatcher script 90-xcatha sets the host name again.
 * @throws Failure as runOk; system errors.
 */
export async function protectFromNetworkManager(
  { resolvConf, hostname }: Readonly<Record<'resolvConf' | 'hostname', boolean>>,
  deadline: Deadline,
): Promise<void> {
  const settings = [...(resolvConf ? ['rc-manager=unmanaged'] : []), ...(hostname ? ['hostname-mode=none'] : [])];
  const isWanted = settings.length > 0 && isInstalled('NetworkManager');
  if (!isWanted && !existsSync(runtimeFile)) return;
  await installFile(runtimeFile, `${['[main]', ...settings].join('\n')}\n`);
  if (unitProcesses('NetworkManager').length > 0)
    await runOk('nmcli', ['general', 'reload', 'conf'], { deadline, timeoutMs: 5000 });
  // Remove the file last, so that the next stop repeats the reload if this one is killed before it.
  if (!isWanted) removeFile(runtimeFile);
}

/** The file of the site that makes a running NetworkManager write /etc/resolv.conf anyway: /etc takes precedence. Throws system errors. */
export function resolvConfOverride(): string | undefined {
  if (unitProcesses('NetworkManager').length === 0) return undefined;
  const files = ['/etc/NetworkManager/NetworkManager.conf', ...dropInFiles(['/etc/NetworkManager/conf.d'])];
  if (iniSetting(files, 'main', 'dns')?.value === 'none') return undefined;
  const manager = iniSetting(files, 'main', 'rc-manager');
  return manager?.value === 'unmanaged' ? undefined : manager?.file;
}
