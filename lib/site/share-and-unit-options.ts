import { readUnit, unitTextProblem } from '../cluster/configuration/site-units';
import { unitRefusal } from '../features/units/options';
import { trimSlash } from '../host/files/paths';
import { printable } from '../ocf/parameters';
import { databaseEngines } from '../xcat/layout';
import { sharePathProblem } from './rules/shares';

/** The options that `extrasProblems` checks, not yet validated. */
interface Given {
  readonly directory?: string;
  readonly database?: string;
  readonly shares?: readonly string[];
  readonly units?: readonly string[];
}

/** Returns the problems with the values of --share and --unit. */
export function extrasProblems(options: Given): string[] {
  const { directory = '', shares = [], units = [] } = options;
  const database = databaseEngines.find((engine) => engine === options.database) ?? 'sqlite';
  // Without the shared directory, which is required, overlaps cannot be judged.
  const paths = directory === '' ? [] : [...new Set(shares.map(trimSlash))];
  return [
    ...paths.flatMap((path, at) =>
      optionProblem('share', path, sharePathProblem(path, { directory, database, shares: paths.slice(0, at) })),
    ),
    ...units.flatMap((text) =>
      optionProblem('unit', text, unitTextProblem(text) ?? unitRefusal(readUnit(text).name, database)),
    ),
  ];
}

export function optionProblem(option: 'share' | 'unit', text: string, problem: string | undefined): string[] {
  return problem === undefined ? [] : [`--${option} "${printable(text)}" ${problem}`];
}
