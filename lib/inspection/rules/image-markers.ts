import { dirname } from 'node:path';
import { type Finding, warning } from '../../findings/finding';
import { makeBackupDirectory, onlyIf, remedy } from '../../findings/remedy';
import { shellWord } from '../../host/programs/shell-word';
import type { AbandonedMarker } from '../../xcat/files/image-markers';

/** What `status` and `check` say about a marker of an interrupted packimage. */
export function abandonedMarkerFinding(marker: AbandonedMarker): Finding {
  const { image, kind, path, modified } = marker;
  const isSameMarker = `[ "$(stat -c %Y ${shellWord(path)})" = ${modified} ]`;
  const guarded = (command: string) => onlyIf(isSameMarker, command, 'it is gone, or belongs to a later command');
  if (kind === 'lock') {
    return warning(
      `an interrupted command has left ${path}, which blocks packimage of ${image}`,
      remedy`remove it on the active node, and then repeat that command: ${guarded(`rm -r ${shellWord(path)}`)}`,
    );
  }
  return warning(
    `an interrupted packimage of ${image} has left statelite files of its root in ${path}`,
    remedy`put them back on the active node, and then repeat packimage: ${guarded(putBackCommand(marker))}`,
  );
}

/** rsync replaces packimage's copies, some of which are directories, with the original links. It leaves the modes of directories alone. */
function putBackCommand({ path, renamed }: AbandonedMarker): string {
  return [
    `kept=$(${makeBackupDirectory})`,
    ...renamed.map(({ from, to }) => `mv ${shellWord(from)} ${shellWord(to)}`),
    `rsync -rlK --force -b --backup-dir="$kept" ${shellWord(`${path}/`)} ${shellWord(dirname(path))}`,
    `mv ${shellWord(path)} "$kept"`,
  ].join(' && ');
}
