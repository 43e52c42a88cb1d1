import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ensureDirSync, mkdtempSync, outputFileSync, removeSync } from 'fs-extra';
import { writeDurably } from '../../host/files/atomic-file';
import { failureText } from '../../host/programs/run';
import { Failure } from '../../ocf/failure';
import { redact } from '../../ocf/secrets';
import { type ClusterAccess, runTool, runToolOk } from '../../pacemaker/access';
import type { Cib, XmlElement } from '../../pacemaker/cib';

/** Where the CIB is backed up before each change. */
const backupDirectory = '/var/lib/xcatha';

/** A temporary copy of the CIB, which tools can change in any number of steps. */
export interface Draft {
  /** Reads and writes the copy. */
  readonly access: ClusterAccess & { readonly cibFile: string };
  /** Writes a file in the copy's directory, and returns its path. */
  writeFile(name: string, text: string): string;
}

/**
 * Lets `work` change a copy of the CIB, and returns the difference as a patch, which is empty if nothing changed. The copy holds fencing
 * passwords, so it is private and is deleted afterwards. It begins as `edited`, if the caller has changed the text. @throws Failure as `work` does.
 */
export async function draftPatch(
  before: string,
  access: ClusterAccess,
  work: (draft: Draft) => Promise<void>,
  edited = before,
): Promise<string> {
  const directory = mkdtempSync(join(tmpdir(), 'xcatha-'));
  const writeFile = (name: string, text: string) => {
    const path = join(directory, name);
    outputFileSync(path, text, { mode: 0o600 });
    return path;
  };
  try {
    const original = writeFile('before.xml', before);
    const cibFile = writeFile('after.xml', edited);
    await work({ access: { ...access, cibFile, home: directory }, writeFile });
    // Omit the CIB version, as crm and pcs do: it changes constantly with the status section of a running cluster.
    const args = ['--original', original, '--new', cibFile, '--no-version'];
    const result = await runTool('crm_diff', args, { ...access, cibFile });
    if (result.code === 0) return '';
    if (result.code === 1 && result.stdout.includes('<diff')) return result.stdout;
    throw new Failure('cluster-refused', failureText(result));
  } finally {
    removeSync(directory);
  }
}

/**
 * Lets `work` change a copy of the CIB, and applies the difference in one atomic step. Returns the path of the CIB backup, or undefined if
 * nothing changed. @throws Failure `cluster-refused`, or as `work` does.
 */
export async function changeCib(
  { text }: Cib,
  access: ClusterAccess,
  work: (draft: Draft) => Promise<void>,
  backups?: string,
): Promise<string | undefined> {
  const patch = await draftPatch(text, access, work);
  if (patch === '') return undefined;
  const backup = backUpCib(text, backups);
  await applyPatch(patch, access);
  return backup;
}

/** Merges XML into the element of the draft that has its id. @throws Failure `cluster-refused`. */
export async function mergeXml(draft: Draft, xml: string): Promise<void> {
  await runToolOk('cibadmin', ['--modify', '--xml-pipe'], draft.access, { input: xml });
}

/** Deletes elements by their ids, in this order. @throws Failure `cluster-refused`. */
export async function deleteElements(elements: readonly XmlElement[], access: ClusterAccess): Promise<void> {
  for (const { name, attributes } of elements) {
    await runToolOk('cibadmin', ['--delete', '--xml-text', `<${name} id="${attributes.id}"/>`], access);
  }
}

/** Matches crm_verify's output when it found only warnings, as worded by Pacemaker 2.0, 2.1, 3.0.0 and 3.0.2. */
const onlyWarned = /^(crm_verify: )?Warnings found|^Configuration (invalid \(with warnings\)|may need attention)/m;

/**
 * Validates a draft with crm_verify. Warnings are accepted, because they include transient conditions such as an offline node or lost
 * quorum. @throws Failure `cib-invalid` with crm_verify's errors.
 */
export async function verifyDraft(draft: Draft): Promise<void> {
  const result = await runTool('crm_verify', ['--verbose', '--xml-file', draft.access.cibFile], draft.access);
  const said = `${result.stdout}\n${result.stderr}`;
  if (result.code === 0 || onlyWarned.test(said)) return;
  const errors = said.split('\n').filter((line) => /\berror:/.test(line));
  const reason =
    errors.length > 0 ? errors.map((line) => redact(line.replace(/^.*error:\s*/, ''))).join('; ') : failureText(result);
  throw new Failure('cib-invalid', `the configuration is invalid: ${reason}`);
}

/** Applies a patch to the cluster in one atomic step. @throws Failure `cluster-refused`; nothing has changed then. */
export async function applyPatch(patch: string, access: ClusterAccess): Promise<void> {
  await runToolOk('cibadmin', ['--patch', '--xml-pipe'], access, { input: patch });
}

/** Saves the CIB in a file that only root can read, and returns its path. Throws system errors. */
export function backUpCib(before: string, directory = backupDirectory): string {
  ensureDirSync(directory, 0o700);
  const path = join(directory, `cib-${new Date().toISOString().replace(/[:.]/g, '-')}.xml`);
  writeDurably(path, before, 0o600);
  return path;
}
