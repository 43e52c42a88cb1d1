import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { sharedStorage } from '../host/storage/storage';
import type { Deadline } from '../ocf/deadline';
import { xcatDirectories } from './directories';
import { configurationDirectory } from './layout';

/** A certificate of xCAT's. */
export interface CertificateFacts {
  readonly file: string;
  readonly names: readonly string[];
  readonly begins: Date;
  readonly expires: Date;
  /** Whether xcatd's CA has signed it; undefined if the CA certificate is missing. */
  readonly trusted: boolean | undefined;
}

/** The files that a request needs: xcatd and root each present their credential, and verify the other's with the CA certificate beside it. */
export function tlsFiles(configDirectory = configurationDirectory) {
  return [
    [join(configDirectory, 'cert/server-cred.pem'), join(configDirectory, 'cert/ca.pem')],
    ['client-cred.pem', 'ca.pem'].map((name) => `${xcatDirectories.credentials.path}/${name}`),
  ] as const;
}

/**
 * Reads those of xCAT's certificates that exist, from the shared `directory`, or if that is undefined, from the local disk. xcatd's are in
 * `configDirectory`. @throws Failure `storage-*`; Error for a malformed one.
 */
export async function certificateFacts(
  directory: string | undefined,
  deadline: Deadline,
  configDirectory = configurationDirectory,
): Promise<CertificateFacts[]> {
  const storage = sharedStorage(directory ?? configurationDirectory, deadline);
  const certificates: { readonly file: string; readonly certificate: X509Certificate }[] = [];
  for (const file of [join(configDirectory, 'cert/server-cert.pem'), ...tlsFiles(configDirectory).flat()]) {
    const certificate = parseCertificate(file, await storage.read(join(directory ?? '/', file)));
    if (certificate) certificates.push({ file, certificate });
  }
  const signer = certificates.find(({ file }) => file === join(configDirectory, 'cert/ca.pem'))?.certificate;
  return certificates.map(({ file, certificate }) => ({
    file,
    names: namesIn(certificate),
    ...validityPeriod(certificate),
    trusted: signer && certificate.verify(signer.publicKey),
  }));
}

/** The certificate that counts in the text of a file, if it has any. @throws Error for a malformed one. */
export function parseCertificate(file: string, text: string | null): X509Certificate | undefined {
  const pems = text?.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? [];
  const all = pems.map((pem) => new X509Certificate(pem));
  // A renewed CA certificate may have been appended to the old one.
  const current = file.endsWith('/ca.pem') ? all.find((one) => isValidAt(validityPeriod(one), new Date())) : undefined;
  return current ?? all[0];
}

export type ValidityPeriod = Pick<CertificateFacts, 'begins' | 'expires'>;

export function isValidAt({ begins, expires }: ValidityPeriod, time: Date): boolean {
  return begins <= time && time <= expires;
}

export function validityPeriod({ validFrom, validTo }: X509Certificate): ValidityPeriod {
  return { begins: new Date(validFrom), expires: new Date(validTo) };
}

/** The names that a certificate is issued for, its common name first. */
function namesIn({ subject, subjectAltName }: X509Certificate): string[] {
  const common = /^CN=(.*)$/m.exec(subject)?.[1];
  const others = (subjectAltName ?? '').split(/,\s*/).flatMap((entry) => /^DNS:(.*)$/.exec(entry)?.[1] ?? []);
  return [...new Set([...(common ? [common] : []), ...others])];
}
