// Of a user's ~/.xcat, only what xCAT's setup-local-client.sh writes moves. The user decides what else is there, and how much.

export const credentialNames = ['ca.pem', 'client-cert.pem', 'client-cred.pem', 'client-key.pem', 'client-req.pem'];

/** A key with its certificates has some KiB. */
export const credentialLimitBytes = 64 * 1024;

/** Whether a path is in a ~/.xcat, and is not one of the credentials. The index of release 0.13.0 has such paths. */
export function isBesideCredentials(path: string): boolean {
  const name = /\/\.xcat\/(.+)/s.exec(path)?.[1];
  return name !== undefined && !credentialNames.includes(name);
}
