import { accessSync, constants, existsSync } from 'node:fs';
import { currentHostname, isHostnamePinned } from '../../host/names/hostname';
import { readHosts } from '../../host/names/hosts-file';
import { hostsEncodingProblem, isApplied, missingSettingText, nameSettings } from '../../host/names/name-service';
import { run } from '../../host/programs/run';
import { unitProcesses } from '../../host/programs/unit-processes';
import { freeSpace } from '../../host/storage/directory';
import type { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { catalogue } from '../../resources/services/catalogue';
import type { Settings } from './settings';

/** The running time service, and whether the clock is synchronised, if timedatectl reports that. */
export async function timeFacts(deadline: Deadline) {
  const candidates = [...catalogue.ntp.candidates(), 'systemd-timesyncd'];
  const service = candidates.find((unit) => unitProcesses(unit).length > 0);
  const args = ['show', '--property=NTPSynchronized', '--value'];
  const answer = await run('timedatectl', args, { deadline, timeoutMs: 5000 });
  const said = answer.code === 0 ? answer.stdout.trim() : '';
  const isKnown = said === 'yes' || said === 'no';
  return { service, synchronised: isKnown ? said === 'yes' : undefined };
}

const ownDirectory = '/var/lib/xcatha';

/** The free space in the local directories that a management node writes to. @throws Failure as runOk. */
export function localFreeSpace(deadline: Deadline) {
  const places = ['/run', '/tmp', existsSync(ownDirectory) ? ownDirectory : '/var/lib', '/var/log', '/etc'];
  return Promise.all(
    places.map(async (path) => {
      const { bytes, inodes } = await freeSpace(path, deadline);
      return {
        path,
        freeBytes: bytes,
        /** Undefined where the file system has no fixed number. */
        freeInodes: inodes,
        isReadOnly: !tryCall(() => accessSync(path, constants.W_OK) ?? true, 'EROFS'),
      };
    }),
  );
}

/**
 * This node's hosts file and host name. `lost`: the name resolution settings of the management node that are not in effect. Pass `settings`
 * only on the active node. Throws system errors.
 */
export function hostnameFacts(settings: Settings | undefined) {
  const misread = hostsEncodingProblem();
  const names = {
    hosts: readHosts(),
    hostname: currentHostname(),
    isFixed: isHostnamePinned(),
    ...(misread && { misread }),
  };
  if (!settings) return { ...names, lost: [] };
  const { ip, hostname, setHostname, setNameserver } = settings;
  const wanted = nameSettings(ip, setHostname ? hostname : undefined, setNameserver);
  return { ...names, lost: wanted.filter((setting) => !isApplied(setting)).map(missingSettingText) };
}
