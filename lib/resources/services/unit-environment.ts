import { readFileSync } from 'node:fs';
import { replaceFile } from '../../host/files/atomic-file';
import { readLocalFile } from '../../host/files/local-file';
import { expandGlob } from '../../host/files/path-lookup';
import { environmentPath, unitDefinition } from '../../host/programs/unit-definition';
import { runFiles } from '../../host/run-state';
import { errorText } from '../../ocf/failure';

/** From an ExecCondition, any lower code would skip the start in silence. */
const failsUnit = 255;

/**
 * The ExecCondition of a unit that has an environment file on the shared data (unit-settings.ts). Joins the files that the cluster's
 * drop-in has replaced, in their order, into the one that systemd reads instead. Returns the exit code.
 */
export async function copyUnitEnvironment(unit: string, say: (line: string) => void): Promise<number> {
  try {
    const texts = unitDefinition(unit).replaceableEnvironmentFiles.flatMap((entry) => textsOf(entry, unit));
    // The empty line ends a last line that is continued.
    const joined = texts.map((text) => `${text}\n\n`).join('');
    const copy = runFiles.unitEnvironment(unit);
    // An unchanged copy needs no room in /run.
    if (joined !== (readLocalFile(copy) ?? '')) await replaceFile(copy, joined, 0o600);
    return 0;
  } catch (error) {
    say(`xcatha: the unit's environment files cannot be loaded: ${errorText(error)}`);
    return failsUnit;
  }
}

/** Like systemd, ignores any error if the entry begins with `-`. Otherwise throws, also if there is no such file. */
function textsOf(entry: string, unit: string): string[] {
  const isOptional = entry.startsWith('-');
  const pattern = environmentPath(entry, unit);
  const paths = expandGlob(pattern, []);
  return (paths.length > 0 ? paths : [pattern]).flatMap((path) => {
    try {
      return readFileSync(path, 'utf8');
    } catch (error) {
      if (isOptional) return [];
      throw error;
    }
  });
}
