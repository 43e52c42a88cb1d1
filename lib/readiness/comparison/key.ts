import { createHmac } from 'node:crypto';
import { readLocalBytes } from '../../host/files/local-file';
import { sharedStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { corosyncConf, corosyncValues } from '../../pacemaker/corosync';
import { configurationDirectory } from '../../xcat/layout';

// The key that protects the hosts' reports and verdicts. The hosts have no ssh trust, and a member of haclient could answer a key exchange in
// a node's name, so the key is derived from a secret that root already has on both.

export const keyAdvice =
  'give both hosts the same /etc/corosync/authkey, readable by root only; corosync-keygen creates one';

/** From corosync's key. Undefined in a cluster without one. */
export function keyFromCorosync(): Buffer | undefined {
  const conf = tryCall(() => readLocalBytes(corosyncConf))?.toString() ?? '';
  const [file = '/etc/corosync/authkey'] = corosyncValues(conf, 'totem.keyfile');
  const secret = tryCall(() => readLocalBytes(file));
  return secret?.length ? keyFrom(secret) : undefined;
}

/** From the key of xCAT's certificate authority. Undefined if this host cannot read the shared directory. */
export async function keyFromXcatCa(directory: string, deadline: Deadline): Promise<Buffer | undefined> {
  const file = `${directory}${configurationDirectory}/ca/private/ca-key.pem`;
  const read = await sharedStorage(directory, deadline.within(5000))
    .run(['/bin/cat', '--', file])
    .catch(() => undefined);
  return read?.code === 0 && read.stdout !== '' ? keyFrom(read.stdout) : undefined;
}

function keyFrom(secret: Buffer | string): Buffer {
  return createHmac('sha256', secret).update('xcatha: comparison of the hosts').digest();
}
