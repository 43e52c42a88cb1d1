import { manifestFile, removedManifestFile } from '../../xcat/records/manifest';
import { nodeRecordFile } from '../../xcat/records/node-record';
import type { RemovalContext } from '../runner/step';
import { existsOnStorage, moveTree, removeFromStorage } from './file-operations';

/** Performs the part of leaving that needs the shared directory. Returns whether that has ended the data set. */
export async function leaveSharedDirectory(context: RemovalContext): Promise<boolean> {
  const { directory, node, manifest, takesData, hold } = context;
  if (context.withoutStorage) return false;
  await removeFromStorage(nodeRecordFile(directory, node).path);
  const ends = takesData && manifest !== undefined && (await existsOnStorage(directory, manifestFile(directory).path));
  if (ends) await moveTree(manifestFile(directory).path, removedManifestFile(directory).path);
  if (takesData) await hold.release();
  return ends;
}
