import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { unitProcesses } from '../../host/programs/unit-processes';
import { onStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { cfglocFile } from '../../xcat/cfgloc';
import { configurationDirectory, xcatdUnit } from '../../xcat/layout';
import { storageLimitMs } from '../../xcat/manifest';
import { readServerTables } from '../../xcat/references/corrections';

/**
 * The text of one of xCAT's files; null when there is none. It is read on the shared directory, which both nodes see, or where that is
 * undefined, on this node's own disk. Either way by a child: a link that a crash left may lead to dead storage.
 * @throws Failure `storage-*`.
 */
async function readXcatFile(directory: string | undefined, path: string, deadline: Deadline): Promise<string | null> {
  const request = { op: 'read', path: directory === undefined ? path : join(directory, path) } as const;
  return (await onStorage(directory ?? configurationDirectory, request, deadline, storageLimitMs)).text;
}

/** The text of cfgloc, with its password: never for a fact. @throws Failure `storage-*`. */
export function cfglocText(directory: string | undefined, deadline: Deadline): Promise<string | null> {
  return readXcatFile(directory, cfglocFile, deadline);
}

/** The tables that name the management node, as xcatd gives them. @throws Error where it does not run here; Failure as readTable. */
export async function tableFacts(deadline: Deadline) {
  requireXcatd();
  const tables = await readServerTables(deadline);
  return { ...tables, site: tables.site ?? [], networks: tables.networks ?? [], policy: tables.policy ?? [] };
}

export type Tables = Awaited<ReturnType<typeof tableFacts>>;

/** @throws Error: xCAT's commands would only wait for it. */
export function requireXcatd(): void {
  if (unitProcesses(xcatdUnit).length === 0) throw new Error('xcatd does not run on this node');
}

/** A certificate of xCAT's. */
export interface CertificateFacts {
  readonly file: string;
  readonly names: readonly string[];
  readonly expires: Date;
  /** Signed by the authority of xcatd's certificates; undefined where that one is not there. */
  readonly trusted: boolean | undefined;
}

/** xCAT's certificates, those that are there. xcatd has its own in `configDirectory`. @throws Failure `storage-*`; Error for one that cannot be read as such. */
export async function certificateFacts(
  directory: string | undefined,
  deadline: Deadline,
  configDirectory = configurationDirectory,
): Promise<CertificateFacts[]> {
  const authority = join(configDirectory, 'cert/ca.pem');
  // Each is refused once it has expired.
  const certificateFiles = [join(configDirectory, 'cert/server-cert.pem'), authority, '/root/.xcat/client-cred.pem'];
  const found: { readonly file: string; readonly certificate: X509Certificate }[] = [];
  for (const file of certificateFiles) {
    const text = await readXcatFile(directory, file, deadline);
    const pem = /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/.exec(text ?? '')?.[0];
    if (pem) found.push({ file, certificate: new X509Certificate(pem) });
  }
  const signer = found.find(({ file }) => file === authority)?.certificate;
  return found.map(({ file, certificate }) => ({
    file,
    names: namesIn(certificate),
    expires: new Date(certificate.validTo),
    trusted: signer && certificate.verify(signer.publicKey),
  }));
}

/** The names that a certificate is made out to: its common name first. */
function namesIn({ subject, subjectAltName }: X509Certificate): string[] {
  const common = /^CN=(.*)$/m.exec(subject)?.[1];
  const others = (subjectAltName ?? '').split(/,\s*/).flatMap((entry) => /^DNS:(.*)$/.exec(entry)?.[1] ?? []);
  return [...new Set([...(common ? [common] : []), ...others])];
}
