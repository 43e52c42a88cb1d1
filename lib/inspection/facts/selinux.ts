import { missingEquivalences } from '../../host/selinux/equivalence';
import { holdsLabels } from '../../host/selinux/file-systems';
import type { SharedPath } from '../../host/storage/shared-path';
import { sharedStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { catalogue } from '../../resources/services/catalogue';
import { isModuleCurrent, pathsLabelledByModule } from '../../resources/services/policy-module';
import { type LabelSearch, mislabelledPaths } from '../../xcat/labels';
import { toSharedPaths } from '../../xcat/layout';

// What the set-up gives a host with SELinux, as far as it is there. None of this may be called on a host without.

export interface HostPolicy {
  readonly hasModule: boolean;
  readonly hasEquivalence: boolean;
  /** xcatha's own files. Empty without the module, which defines their labels. */
  readonly mislabelled: readonly string[];
}

export interface SharedLabels {
  /** The file system stores a label for each file. */
  readonly areHeld: boolean;
  /** Empty without the equivalence, which defines their labels. */
  readonly mislabelled: readonly string[];
}

/** The search takes a few seconds at most, and restorecon has to load the file contexts. */
const searchMs = 15_000;

/** @throws Failure `command-failed`; system errors. */
export async function hostPolicy(directory: string): Promise<HostPolicy> {
  const hasModule = isModuleCurrent();
  return {
    hasModule,
    hasEquivalence: missingEquivalences(directory).length === 0,
    mislabelled: hasModule ? await mislabelledPaths(pathsLabelledByModule(), 'all') : [],
  };
}

/** The trees in the shared directory that services read: the attached paths, and the directories of DNS, DHCP and the consoles. */
export function servedTrees(directory: string, attachments: readonly SharedPath[]): string[] {
  const ofServices = Object.values(catalogue).flatMap(({ data }) => data?.directories ?? []);
  return [...attachments, ...toSharedPaths(directory, ofServices)].map(({ source }) => source);
}

/** @throws Failure `storage-*`, `command-failed`; system errors. */
export async function sharedLabels(
  directory: string,
  attachments: readonly SharedPath[],
  search: Exclude<LabelSearch, 'all'>,
  deadline: Deadline,
): Promise<SharedLabels> {
  const areHeld = holdsLabels(directory);
  if (!areHeld || missingEquivalences(directory).length > 0) return { areHeld, mislabelled: [] };
  const storage = sharedStorage(directory, deadline, searchMs);
  const mislabelled = await mislabelledPaths(servedTrees(directory, attachments), search, (words) =>
    storage.run(words),
  );
  return { areHeld, mislabelled };
}
