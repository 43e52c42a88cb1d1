import { mergeFindings, ok, problem, warning } from '../../findings/finding';
import { commandAfterBackup, remedy } from '../../findings/remedy';
import { withoutDomain } from '../../host/names/hosts-file';
import type { CertificateFacts } from '../../xcat/certificates';
import { type Check, check } from '../check';
import { NotApplicable, valueOrSkip } from '../fact';
import { settingsOrSkip } from '../preconditions';

const dayMs = 24 * 3600 * 1000;
const renewal = commandAfterBackup('/etc/xcat /root/.xcat', 'xcatconfig -c');
/** xcatconfig also rewrites a policy rule. Service nodes have copies of the certificates, and goconserver reads them when it starts. */
const regenerate = remedy`on the active node, save the present ones in /root, replace the CA and restart xcatd: ${renewal}; then run xcatha-setup again, and for conserver: ${{ command: 'makeconservercf' }}; for goconserver: ${{ command: 'systemctl restart goconserver' }}; for service nodes: ${{ command: 'updatenode SERVICENODES -k' }}`;
/** How many days before its expiry a certificate causes a warning. */
const earlyDays = 30;

/** Checks of the certificates of xcatd and its clients. */
export const certificateChecks: readonly Check[] = [
  check('certificates-there', 'xcatd and root have certificates from the same CA', (facts) => {
    const all = valueOrSkip(facts.certificates);
    const missing = ['server-cert.pem', 'client-cred.pem'].filter(
      (name) => !all.some(({ file }) => file.endsWith(name)),
    );
    const authority = all.find(({ file }) => file.endsWith('/ca.pem'))?.file ?? '/etc/xcat/cert/ca.pem';
    const strange = all.filter(({ trusted }) => trusted === false).map(({ file }) => file);
    return mergeFindings(
      missing.length === 0
        ? ok(all.map(({ file }) => file).join(', '))
        : problem(
            `not there: ${missing.join(' and ')}`,
            remedy`restore them from a backup, or regenerate them: ${regenerate}`,
          ),
      strange.length > 0 &&
        problem(
          `not signed by ${authority}: ${strange.join(', ')}`,
          '/etc/xcat and /root/.xcat belong together: restore both',
        ),
    );
  }),
  check('certificates-expiry', 'no certificate expires soon', (facts) => {
    const all = valueOrSkip(facts.certificates);
    const early = all.filter(({ begins }) => begins > facts.now);
    if (early.length > 0) {
      const days = early.map(({ file, begins }) => `${file} before ${begins.toISOString().slice(0, 10)}`);
      return problem(`not valid: ${days.join(', ')}`, remedy`correct the clock, or regenerate them: ${regenerate}`);
    }
    const left = (one: CertificateFacts) => (one.expires.getTime() - facts.now.getTime()) / dayMs;
    const soon = all.filter((one) => left(one) < earlyDays);
    const dayOf = (one: CertificateFacts) => `${one.file} on ${one.expires.toISOString().slice(0, 10)}`;
    if (soon.length === 0) return ok(all.map(dayOf).join(', '));
    const advice = remedy`regenerate them before xcatd refuses every request: ${regenerate}`;
    if (soon.some((one) => left(one) < 0)) return problem(`expired: ${soon.map(dayOf).join(', ')}`, advice);
    return warning(`expires: ${soon.map(dayOf).join(', ')}`, advice);
  }),
  check('certificates-name', "xcatd's certificate has a name that xCAT's clients accept", (facts) => {
    const server = valueOrSkip(facts.certificates).find(({ file }) => file.endsWith('/server-cert.pem'));
    const { hostname } = settingsOrSkip(facts);
    if (!server || hostname === undefined) throw new NotApplicable('there is no such certificate, or no virtual name');
    const short = withoutDomain(hostname);
    if (server.names.some((name) => withoutDomain(name) === short)) return ok(server.names.join(', '));
    return ok(
      `${server.names.join(', ')}, not ${short}, which xCAT's commands and service nodes accept`,
      'if another client rejects the name, see docs/checks.md',
    );
  }),
];
