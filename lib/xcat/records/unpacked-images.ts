import { basename, dirname } from 'node:path';
import { anyText, ifValid } from '../../host/files/json';
import { sharedStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { packedNames } from '../files/image-archives';
import { type JsonRecord, jsonRecord } from './json-record';

/** An image whose packed form a restore could not bring back. Any that is in its place is older. */
export interface UnpackedImage {
  readonly name: string;
  /** Its rootimgdir. */
  readonly directory: string;
}

/** The time of this file is that of the restore. */
export function unpackedImagesFile(directory: string): JsonRecord<UnpackedImage[]> {
  const shape = { name: anyText, directory: anyText };
  return jsonRecord(directory, 'unpacked-images.json', (value) =>
    Array.isArray(value) ? value.flatMap((one) => ifValid<UnpackedImage>(one, shape) ?? []) : [],
  );
}

/** The names of the recorded images that have been neither packed nor deleted since. @throws Failure `storage-*`. */
export async function imagesToPack(directory: string, deadline: Deadline): Promise<string[]> {
  const file = unpackedImagesFile(directory);
  const images = (await file.read(deadline)) ?? [];
  if (images.length === 0) return [];
  const storage = sharedStorage(directory, deadline);
  const places = images.map((image) => directory + image.directory);
  const kinds = await storage.kinds(places);
  const isNewlyPacked = ['-maxdepth', '1', '-name', 'rootimg.*', '-newer', file.path, '-print0'];
  const { stdout } = await storage.run(['/usr/bin/find', '-H', ...places, ...isNewlyPacked]);
  // nodeset writes a missing checksum, whatever the age of the archive.
  const packed = stdout.split('\0').flatMap((path) => (packedNames.includes(basename(path)) ? dirname(path) : []));
  return images
    .filter((image, index) => kinds[index] !== 'absent' && !packed.includes(directory + image.directory))
    .map(({ name }) => name);
}
