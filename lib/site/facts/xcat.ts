import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { flowControlSource } from '../../host/network/datagrams';
import { isIPv4 } from '../../host/network/ip-address';
import { unitProcesses } from '../../host/programs/unit-processes';
import { sharedStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { cfglocFile } from '../../xcat/cfgloc';
import { isEnabled, type Row, siteOf } from '../../xcat/client';
import { configurationDirectory, xcatdUnit } from '../../xcat/layout';
import { readServerTables } from '../../xcat/references/corrections';

/**
 * Reads one of xCAT's files; null if it does not exist. It is read from the shared `directory`, or if that is undefined, from the local
 * disk. A child process reads it in both cases, because a link left by a crash may lead to hung storage.
 * @throws Failure `storage-*`.
 */
async function readXcatFile(directory: string | undefined, path: string, deadline: Deadline): Promise<string | null> {
  const file = directory === undefined ? path : join(directory, path);
  return sharedStorage(directory ?? configurationDirectory, deadline).read(file);
}

/** The text of cfgloc. It contains the password, so never store it in a fact. @throws Failure `storage-*`. */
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

/** @throws Error unless xcatd runs on this node, since xCAT's commands would only wait for it. */
export function requireXcatd(): void {
  if (unitProcesses(xcatdUnit).length === 0) throw new Error('xcatd does not run on this node');
}

const flowControlMs = 3000;

/** The virtual IPv4 addresses at which xcatd answers flow control requests from another address. None unless site.useflowcontrol is on. */
export async function misansweredAddresses(site: readonly Row[], virtual: readonly string[]): Promise<string[]> {
  if (!site.some((row) => row.key === 'useflowcontrol' && isEnabled(row) && /^(1|yes)$/i.test(row.value ?? '')))
    return [];
  const port = siteOf(site).xcatdPort;
  const addresses = virtual.filter(isIPv4);
  const sources = await Promise.all(addresses.map((address) => flowControlSource({ address, port }, flowControlMs)));
  return addresses.filter((address, at) => (sources[at] ?? address) !== address);
}

/** A certificate of xCAT's. */
export interface CertificateFacts {
  readonly file: string;
  readonly names: readonly string[];
  readonly expires: Date;
  /** Whether xcatd's CA has signed it; undefined if the CA certificate is missing. */
  readonly trusted: boolean | undefined;
}

/**
 * Reads those of xCAT's certificates that exist. xcatd's are in `configDirectory`. @throws Failure `storage-*`; Error for a malformed one.
 */
export async function certificateFacts(
  directory: string | undefined,
  deadline: Deadline,
  configDirectory = configurationDirectory,
): Promise<CertificateFacts[]> {
  const authority = join(configDirectory, 'cert/ca.pem');
  // The expiry of any of these makes requests fail.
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

/** The names that a certificate is issued for, its common name first. */
function namesIn({ subject, subjectAltName }: X509Certificate): string[] {
  const common = /^CN=(.*)$/m.exec(subject)?.[1];
  const others = (subjectAltName ?? '').split(/,\s*/).flatMap((entry) => /^DNS:(.*)$/.exec(entry)?.[1] ?? []);
  return [...new Set([...(common ? [common] : []), ...others])];
}
