import { replaceFile } from '../../host/files/atomic-file';
import { readLocalFile } from '../../host/files/local-file';
import { logrotateFile } from './consoles';

/**
 * Corrects xCAT's rule for a host on which goconserver is stopped. The rule signals the unit's main PID, which is then 0: that ends
 * logrotate itself, before it has rotated the host's other logs. A reload sends the same signal. Throws system errors.
 */
export async function fixLogrotateRule(): Promise<void> {
  const text = readLocalFile(logrotateFile, 'latin1') ?? '';
  const corrected = text.replace(
    /\bkill -HUP `systemctl show -p MainPID goconserver\.service[^`]*`/g,
    'systemctl reload goconserver.service',
  );
  if (corrected !== text) await replaceFile(logrotateFile, Buffer.from(corrected, 'latin1'));
}
