import { chmodSync, copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { domainName, shortHostname } from '../system/addresses';
import { mustRun, run } from '../system/run';

const DAYS = '7300';

/** EC keys are much faster to generate than xCAT's RSA keys, and nothing depends on the type. */
const NEW_KEY = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'];

/** What one certificate is for. */
interface CertificateRequest {
  readonly commonName: string;
  /** Further names of a server; none for a client. */
  readonly dnsNames: readonly string[];
  readonly keyFile: string;
  readonly certificateFile: string;
}

/** The certificate authority of one xCAT installation; each node that installs xCAT makes its own. */
export class CertificateAuthority {
  readonly certificateFile: string;
  readonly #keyFile: string;

  constructor(readonly directory: string) {
    this.certificateFile = join(directory, 'ca-cert.pem');
    this.#keyFile = join(directory, 'private', 'ca-key.pem');
  }

  /** Replaces the directory's contents with a new key and certificate. */
  async create(): Promise<void> {
    await recreateDirectory(this.directory);
    mkdirSync(join(this.#keyFile, '..'), { mode: 0o700 });
    const subject = ['-subj', '/CN=xCAT CA', '-days', DAYS, '-addext', 'keyUsage=critical,keyCertSign,cRLSign'];
    const files = ['-keyout', this.#keyFile, '-out', this.certificateFile];
    await mustRun('openssl', ['req', '-x509', ...NEW_KEY, ...files, ...subject]);
    chmodSync(this.#keyFile, 0o600);
  }

  /** Creates a key and a certificate signed by this CA. The certificate file includes the text form. */
  async issue({ commonName, dnsNames, keyFile, certificateFile }: CertificateRequest): Promise<void> {
    const scratch = mkdtempSync(join(tmpdir(), 'xcat-double-'));
    try {
      const request = join(scratch, 'request.pem');
      const extensions = join(scratch, 'extensions');
      const usage = dnsNames.length > 0 ? serverExtensions(dnsNames) : 'extendedKeyUsage=clientAuth\n';
      writeFileSync(extensions, `basicConstraints=CA:FALSE\n${usage}`);
      const subject = ['-subj', `/CN=${commonName}`];
      await mustRun('openssl', ['req', ...NEW_KEY, '-keyout', keyFile, '-out', request, ...subject]);
      const signer = ['-CA', this.certificateFile, '-CAkey', this.#keyFile, '-CAcreateserial'];
      const form = ['-days', DAYS, '-extfile', extensions, '-text', '-nameopt', 'RFC2253', '-out', certificateFile];
      await mustRun('openssl', ['x509', '-req', '-in', request, ...signer, ...form]);
      chmodSync(keyFile, 0o600);
    } finally {
      rmSync(scratch, { recursive: true, force: true });
    }
  }
}

/** The certificate that xcatd shows, in a new /etc/xcat/cert: its common name is the host name of this moment. */
export async function makeServerCertificate(authority: CertificateAuthority): Promise<void> {
  const hostname = shortHostname();
  const domain = await domainName();
  const directory = '/etc/xcat/cert';
  await recreateDirectory(directory);
  const long = domain ? [`${hostname}.${domain}`] : [];
  await issueInto(authority, directory, 'server', hostname, [...long, hostname]);
}

/** A user's certificate, which the commands of that user show to xcatd, in a new ~/.xcat. */
export async function makeClientCertificate(
  authority: CertificateAuthority,
  user: string,
  home: string,
): Promise<void> {
  const directory = join(home, '.xcat');
  await recreateDirectory(directory);
  await issueInto(authority, directory, 'client', user, []);
  await run('chown', ['-R', user, directory]);
}

/**
 * Replaces a path with an empty directory. A symbolic link is removed, and its target keeps the old certificates. A mount point is emptied,
 * and rm's error is ignored.
 */
async function recreateDirectory(directory: string): Promise<void> {
  await run('rm', ['-rf', directory]);
  mkdirSync(directory, { recursive: true, mode: 0o755 });
}

async function issueInto(
  authority: CertificateAuthority,
  directory: string,
  kind: 'server' | 'client',
  commonName: string,
  dnsNames: readonly string[],
): Promise<void> {
  const keyFile = join(directory, `${kind}-key.pem`);
  const certificateFile = join(directory, `${kind}-cert.pem`);
  await authority.issue({ commonName, dnsNames, keyFile, certificateFile });
  const credential = readFileSync(certificateFile, 'utf8') + readFileSync(keyFile, 'utf8');
  writeFileSync(join(directory, `${kind}-cred.pem`), credential, { mode: 0o600 });
  copyFileSync(authority.certificateFile, join(directory, 'ca.pem'));
}

function serverExtensions(dnsNames: readonly string[]): string {
  return `subjectAltName=${dnsNames.map((name) => `DNS:${name}`).join(',')}\n`;
}
