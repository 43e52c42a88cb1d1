import { type Finding, problem, warning } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import { redact } from '../../ocf/secrets';
import type { CompetingMount } from '../facts/competing-mounts';

/** A node boots after every fencing, so such a mount meets the one that the cluster has made on the other node. */
export function bootMountFinding({ file, line, neededBy, isDisk }: CompetingMount): Finding {
  const when = neededBy === undefined ? 'at boot' : `at boot, because ${neededBy} needs it`;
  const evidence = `${file} mounts the cluster's file system ${when}: ${redact(line)}`;
  const removal = file.endsWith('.mount') ? 'disable and delete that unit' : 'remove that line';
  const advice = remedy`${removal}, then run ${{ command: 'systemctl daemon-reload' }}`;
  return isDisk
    ? problem({ evidence, effect: 'after a reboot both nodes would have the disk mounted, which corrupts it' }, advice)
    : warning({ evidence, effect: 'each boot of this node would restart the management node' }, advice);
}
