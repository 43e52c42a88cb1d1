import type { Command } from 'commander';
import { buildModel } from '../../cluster/configuration/model';
import { type Format, render } from '../../cluster/configuration/render';
import { type GroupOptions, optionProblems } from '../../cluster/configuration/resources';
import { fileSystemProblems, parseFileSystem, parseStorage, type Storage } from '../../cluster/configuration/storage';
import { plannedFencing } from '../../cluster/fencing/plan';
import {
  fenceProblems,
  missingCommaWarnings,
  parseFenceArg,
  strippedValueWarnings,
} from '../../cluster/fencing/request';
import { inspectDevice } from '../../cluster/fencing/traits';
import { resolveStorage } from '../../cluster/state/storage';
import { features } from '../../features/features';
import { toFailure, toMessage } from '../../findings/finding';
import { trimSlash } from '../../host/files/paths';
import { Failure } from '../../ocf/failure';
import { printable } from '../../ocf/parameters';
import { ReturnCode } from '../../ocf/return-codes';
import { type OptionTexts, optionTable } from '../../options';
import { queryCib } from '../../pacemaker/access';
import { fenceId, isArbiterId } from '../../pacemaker/fencing/devices';
import { defaultFencing, readFencing } from '../../pacemaker/fencing/topology';
import { flagsOf, optionValues } from '../setup/read-options';
import { addOptions } from './command';
import { print, printToStderr } from './terminal';

/** Adds `generate`, which prints the cluster configuration and changes nothing. */
export function addGenerateCommand(program: Command): void {
  // The set-up has the same flags. Those written after `generate` must go to the subcommand.
  program.enablePositionalOptions();
  addOptions(program.command('generate'), 'generate')
    .usage('-p DIRECTORY -v ADDRESS [options]')
    .description('print the cluster configuration for the management node without changing anything')
    .configureOutput({ outputError: (text, write) => write(text.replace(/^error: /, 'xcatha-setup: ')) })
    .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : ReturnCode.arguments))
    .action(async (texts: OptionTexts) => {
      try {
        print(await generate(texts));
      } catch (error) {
        printToStderr(toMessage(error));
        process.exitCode = error instanceof Failure ? error.code : 1;
      }
    });
}

/** The configuration's text. @throws Failure `bad-option` (2), `bad-template` (2), `after-unknown`, `after-fencing`, `after-not-promotable`. */
export async function generate(texts: OptionTexts): Promise<string> {
  const options = optionValues(texts);
  const problems = optionProblems(options);
  const missing = problems.filter((problem) => problem.text === undefined).map((problem) => flagsOf(problem.option));
  if (missing.length > 0) {
    const are = missing.length === 1 ? 'is' : 'are';
    throw new Failure('bad-option', `${missing.join(' and ')} ${are} required: see xcatha-setup generate --help`);
  }
  const [wrong] = problems;
  if (wrong) {
    const given = wrong.text ? ` ${printable(wrong.text)}` : '';
    throw new Failure('bad-option', `${flagsOf(wrong.option)}${given}: ${wrong.problem}`);
  }
  const [problem] = [...features.flatMap((feature) => feature.optionProblems(options)), ...fileSystemProblems(options)];
  if (problem) throw new Failure('bad-option', problem);
  const storage = options.after === undefined ? undefined : await storageOf(options.after);
  for (const name of ['notOn', 'prefer', 'ping'] as const) {
    const text = texts[name];
    const bad = text !== undefined && optionTable[name].problem(text);
    if (bad) throw new Failure('bad-option', `${flagsOf(name)} ${printable(text)}: ${bad}`);
  }
  const [fencesWrong] = fenceProblems(options);
  if (fencesWrong) throw toFailure('bad-option', fencesWrong);
  const { fences, existing } = await fencingToGenerate(options.fences ?? []);
  // Use the same defaults as the set-up.
  const { ip = '', directory = '', attach = 'bind' } = options;
  const shareList = options.shares && [...new Set(options.shares.map(trimSlash))].join(',');
  const group: GroupOptions = { ...options, shareList, ip, directory, attach };
  const ofFeatures = await Promise.all(features.map((feature) => feature.generated?.(options)));
  const surroundings = {
    ...options,
    further: ofFeatures.flatMap((part) => part?.further ?? []),
    storage,
    filesystem: ofFeatures.find((part) => part?.filesystem)?.filesystem ?? parseFileSystem(options),
    noFencing: options.fencing === false,
    fences,
    existing,
  };
  return render(buildModel(group, surroundings), options.format as Format, options.templates);
}

/** Resolves --after against the CIB. Without a cluster, the option's text must say what kind of resource it is. */
async function storageOf(text: string): Promise<Storage> {
  const said = parseStorage(text);
  const cib = await queryCib().catch(() => undefined);
  return cib ? resolveStorage(text, cib) : said;
}

/**
 * Returns the fencing configuration for `generate`. It works without the fence agents and without a cluster, but uses them if available,
 * because levels that omitted the cluster's existing devices would disable those.
 */
async function fencingToGenerate(texts: readonly string[]) {
  const requested = texts.map(parseFenceArg);
  if (requested.length === 0) return { fences: [], existing: defaultFencing };
  const fences = await Promise.all(requested.map(async (fence) => ({ ...fence, traits: await inspectDevice(fence) })));
  const live = await queryCib().then(readFencing, () => defaultFencing);
  const printed = fences.map(({ node }) => fenceId(node));
  const existing = {
    ...live,
    levels: [],
    devices: live.devices.filter(({ id }) => !printed.includes(id) && !isArbiterId(id)),
  };
  const warnings = [...texts.flatMap(missingCommaWarnings), ...fences.flatMap(strippedValueWarnings)];
  if (live.levels.length > 0) {
    warnings.push(
      'the cluster has fencing levels, which loading this replaces or duplicates: xcatha-setup --fence keeps them',
    );
  } else if (existing.devices.length > 0) {
    warnings.push("the levels name the cluster's own fencing devices too: after loading, run xcatha-setup check");
  }
  const kinds = plannedFencing(existing, fences).devices.map(({ kind }) => kind);
  if (!kinds.includes('power')) {
    warnings.push(
      'none of these devices powers a node off, so a fenced node keeps the virtual address: add one that does',
    );
  }
  for (const warning of warnings) printToStderr(warning, 'xcatha-setup: warning: ');
  return { fences, existing };
}
