import { errorText } from '../../ocf/failure';
import { openLog } from '../../ocf/log';
import { correctNewKeaFile } from '../../resources/services/dhcp/configuration';

/** Corrects a file that makedhcp is about to install (kea-hook.pm). Says nothing if it was right. Returns the exit code. */
export async function runNewKeaFile(path: string, say: (line: string) => void): Promise<0 | 1> {
  try {
    const faults = await correctNewKeaFile(path);
    if (faults.length === 0) return 0;
    const line = `corrected Kea's new configuration, which ${faults.join(' and ')}`;
    say(line);
    const log = openLog(`xcatha-dhcp[${process.pid}]`, { HA_LOGFACILITY: 'daemon' });
    log.info(line);
    await log.flush();
    return 0;
  } catch (error) {
    say(errorText(error));
    return 1;
  }
}
