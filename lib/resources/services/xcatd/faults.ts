import { fields, number } from '../../../host/files/json';
import { run } from '../../../host/programs/run';
import type { Deadline } from '../../../ocf/deadline';
import { Failure } from '../../../ocf/failure';
import { readRecords } from '../../../pacemaker/attribute-records';
import { nodeAttributes } from '../../../pacemaker/node-attributes';
import { isValidAt, parseCertificate, tlsFiles, type ValidityPeriod, validityPeriod } from '../../../xcat/certificates';
import { readTableIfReachable, type SiteTable } from '../../../xcat/client';
import type { SavedState } from '../../saved-state/saved-state';
import { namesOfRoot, policyDenialCause } from './policy';
import { siteFault } from './site-faults';

/** How a refusal shows depends on the versions of TLS and of Perl's modules, so an invalid certificate may be behind any of these. */
const refusals = ['xcatd-certificates', 'xcatd-denies', 'xcatd-silent', 'xcat-table'];
/** How it shows that xcatd has not started, or has started without one of its processes. */
const failedStarts = ['unit-start', 'service-down', 'xcatd-child'];

/**
 * Returns the evidence that xcatd would not start on the other node either, or would refuse root's requests there, if the shared data has any.
 * @throws Failure `storage-*`, `xcat-table`; Error for a malformed certificate.
 */
export async function xcatdDataFault(
  { id }: Pick<Failure, 'id'>,
  site: SiteTable,
  savedState: SavedState,
): Promise<Failure | undefined> {
  if (failedStarts.includes(id)) return siteFault(savedState);
  if (!refusals.includes(id)) return undefined;
  const missing = id === 'xcatd-certificates' ? await missingCertificate(site, savedState) : undefined;
  const fault = missing ?? (await outdatedCertificate(site, savedState));
  return fault ?? (id === 'xcatd-denies' ? policyFault(savedState.deadline) : siteFault(savedState));
}

async function missingCertificate(site: SiteTable, { directory, storage }: SavedState): Promise<Failure | undefined> {
  for (const paths of tlsFiles(site.configDirectory)) {
    const kinds = await storage.kinds(paths.map((path) => directory + path));
    const missing = paths.filter((_path, index) => kinds[index] === 'absent');
    // If both are gone, something may be mounted over their directory on this host.
    if (missing.length === 1)
      return new Failure('certificate-missing', `${missing[0]} is missing, so xcatd refuses root's requests`);
  }
  return undefined;
}

async function outdatedCertificate(site: SiteTable, { storage, deadline }: SavedState): Promise<Failure | undefined> {
  const now = new Date();
  const clocks = [now, ...(await differingClocks(now, deadline).catch(() => []))];
  for (const file of tlsFiles(site.configDirectory).flat()) {
    const certificate = parseCertificate(file, await storage.read(storage.directory + file));
    const period = certificate && validityPeriod(certificate);
    if (period && !clocks.some((time) => isValidAt(period, time))) return outdated(file, period, now);
  }
  return undefined;
}

function outdated(file: string, { begins, expires }: ValidityPeriod, now: Date): Failure {
  const minute = (date: Date) => `${date.toISOString().slice(0, 16).replace('T', ' ')} UTC`;
  const what =
    now > expires ? `expired on ${minute(expires)};` : `is not valid before ${minute(begins)}; check the clock, or`;
  return new Failure('certificate-expired', `${file} ${what} renew it (see xcatha-setup check): xCAT's commands fail`);
}

/** The passive node repeats its readiness test well within this time, ms. */
const clockToleranceMs = 3_600_000;

/** The time at a passive node's last readiness test, if it is far from `now`. This host's clock may then be what is wrong. */
async function differingClocks(now: Date, deadline: Deadline): Promise<Date[]> {
  const tests = await readRecords(nodeAttributes.testVerdict, fields<{ at: number }>({ at: number }), deadline);
  const times = [...tests.values()].map(({ at }) => new Date(at * 1000));
  return times.filter((time) => Math.abs(time.getTime() - now.getTime()) > clockToleranceMs);
}

/** xcatd gives the same answer when it has lost its database, so the table is read without xcatd. */
async function policyFault(deadline: Deadline): Promise<Failure | undefined> {
  const rules = await readTableIfReachable('policy', deadline);
  if (!rules) return undefined;
  // xcatd names a client by the reverse lookup of its address, without the domain.
  const { stdout } = await run('getent', ['hosts', '127.0.0.1'], { deadline, timeoutMs: 3000 });
  const ofRoot = await namesOfRoot(rules, deadline);
  const obstacle = policyDenialCause(rules, /^\S+\s+([^\s.]+)/.exec(stdout)?.[1], ofRoot);
  return obstacle === undefined ? undefined : new Failure('policy-denies', obstacle);
}
