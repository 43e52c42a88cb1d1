import type { LogEvent } from '../../../lib/cluster/state/log';
import type { CheckFacts } from '../../../lib/commands/check/inspect';
import { buildStatusReport } from '../../../lib/commands/check/status/build-report';
import { describeResults } from '../../../lib/commands/cli/check';
import { describeFailure } from '../../../lib/commands/cli/failover';
import { describeStatus } from '../../../lib/commands/cli/status';
import { formatMessage } from '../../../lib/commands/cli/terminal';
import { refusalFinding } from '../../../lib/commands/failover/synclist-sources';
import { type Finding, mergeFindings, problem, toFailure, warning } from '../../../lib/findings/finding';
import { remedy } from '../../../lib/findings/remedy';
import { valueOrSkip } from '../../../lib/inspection/fact';
import { reasonWithIndex } from '../../../lib/ocf/problem-list';
import { localStateChecks } from '../../../lib/readiness/comparison/checks';
import { synclistFinding } from '../../../lib/readiness/comparison/file-findings';
import { makePair } from '../../../lib/readiness/comparison/pair';
import { judgeReadiness } from '../../../lib/readiness/verdict';
import { policyDenialCause } from '../../../lib/resources/services/xcatd/policy';
import { drbdFacts, fenced } from '../commands/check/drbd-samples';
import { comparison, listing } from '../commands/check/reports';
import { checked, goodFacts, lossForecast, passiveFacts } from '../commands/check/samples';

// Each situation changes the recorded pair, and gives both commands the same facts. mn2 has been active since 04:06:25.

process.env.TZ = 'UTC';

const at = (time: string) => Date.parse(`2026-11-25T${time}Z`) / 1000;
const now = new Date(at('04:20:00') * 1000);

const plain = { write: () => {}, interactive: false, colour: false, columns: 80 };

type Edit = (text: string) => string;

interface Situation {
  readonly name: string;
  /** Where the commands run; mn2 by default. */
  readonly on?: 'mn1';
  /** The state of DRBD, for a pair that has it. */
  readonly drbd?: string;
  readonly cib?: readonly Edit[];
  readonly mon?: readonly Edit[];
  /** What Pacemaker has logged; by default, the set-up. */
  readonly notices?: readonly Omit<LogEvent, 'exact'>[];
  /** The problem of each service that has one. */
  readonly faults?: Readonly<Record<string, string>>;
  readonly facts?: (usual: CheckFacts) => Partial<CheckFacts>;
  /** What mn1's readiness test has found, besides differences between the hosts. */
  readonly reasons?: readonly Finding[];
  readonly remarks?: readonly string[];
}

const node =
  (name: string, changes: Readonly<Record<string, boolean>>): Edit =>
  (text) =>
    Object.entries(changes).reduce(
      (all, [key, value]) => all.replace(new RegExp(`(<node name="${name}"[^>]* ${key}=)"\\w+"`), `$1"${value}"`),
      text,
    );

const stoppedOn =
  (name: string, ids = '[\\w-]+'): Edit =>
  (text) =>
    text.replace(
      new RegExp(`(id="${ids}"[^>]*) role="Started"([^>]*>)\\s*<node name="${name}"[^>]*>`, 'g'),
      '$1 role="Stopped"$2',
    );

const offline = (name: string) => [node(name, { online: false, expected_up: false }), stoppedOn(name)];

const afterResources =
  (xml: string): Edit =>
  (text) =>
    text.replace('</resources>', `$&${xml}`);

function result(resource: string, task: string, on: string, code: number, time: string, reason: string): Edit {
  const interval = task === 'monitor' ? 60_000 : 0;
  const text = reason.replaceAll('&', '&amp;');
  const failure = `<failure op_key="${resource}_${task}_${interval}" node="${on}" exitstatus="error" exitreason="${text}"
    exitcode="${code}" last-rc-change="2026-11-25 ${time}Z" interval="${interval}" task="${task}"/>`;
  return (xml) => xml.replace('<bans>', () => `<failures>${failure}</failures><bans>`);
}

/** Degraded results of the deep monitors on mn2. */
function degraded(reason: string, ...resources: readonly string[]): Pick<Situation, 'cib' | 'mon'> {
  const entry = `<lrm_rsc_op operation="monitor" rc-code="190" interval="60000" last-rc-change="${at('04:18:02')}"/>`;
  return {
    cib: resources.map((id) => (text) => text.replace(new RegExp(`<lrm_resource id="${id}"[^>]*>`), `$&${entry}`)),
    mon: resources.map((id) => result(id, 'monitor', 'mn2', 190, '04:18:02', reason)),
  };
}

const fencing = (...events: readonly string[]) =>
  afterResources(
    `<fence_history>${events.map((one) => `<fence_event action="reboot" client="pacemaker-controld.528" ${one}/>`).join('')}</fence_history>`,
  );

/** A failed start in the CIB's history, with its fail count. */
function failedStart(resource: string, on: string, time: string, reason: string): Edit {
  const state = `<node_state uname="${on}"><transient_attributes><instance_attributes>
    <nvpair name="fail-count-${resource}#start_0" value="INFINITY"/></instance_attributes></transient_attributes>
    <lrm><lrm_resources><lrm_resource id="${resource}"><lrm_rsc_op operation="start" rc-code="1" interval="0"
    exit-reason="${reason}" last-rc-change="${at(time)}"/></lrm_resource></lrm_resources></lrm></node_state>`;
  return (text) => text.replace('</status>', `${state}$&`);
}

function brokenService(
  name: string,
  service: string,
  resource: string,
  id: string,
  message: string,
  details = undefined,
): Situation {
  return { name, ...degraded(reasonWithIndex([{ id, message, details }]), resource), faults: { [service]: message } };
}

/** The facts of a node on which nothing runs, and whose data has this owner record. */
const withOwner = (state: string) => (usual: CheckFacts) => ({
  storage: { known: { ...valueOrSkip(usual.storage), owner: { node: 'mn2', boot: 'b', claim: 'c', state } } },
});

const taken =
  '[vip-taken] the host with hardware address 16:fa:7b:78:42:2b answers for 10.88.0.100 on eth0; is another management node alive?';
const lock = 'sqlite3 holds a lock on nodelist.sqlite; run: grep -qs ^lock: /proc/4711/fdinfo/3 && kill 4711';
const noNamed = '[services-failed] unit named does not start: /etc/bind/rndc.key: permission denied';

/** The transcript of each is in the file that has its position as its name. Add new ones at the end. */
export const situations: readonly Situation[] = [
  { name: 'a healthy pair' },
  {
    name: 'two files and a route differ',
    facts: () => {
      const edited = (digest: string, time: string) => ({
        ...listing().sections,
        services: { files: { '/etc/rsyslog.conf': [digest, at(time)] } },
        xcat: { files: { '/opt/xcat/share/xcat/install/rh/compute.rhels8.tmpl': [digest, at(time)] } },
      });
      const { known } = comparison({ routes: [], at: at('04:19:48'), sections: edited('x', '04:12:30') });
      return { comparison: { known: { ...known, own: listing({ sections: edited('y', '01:45:00') }) } } };
    },
  },
  brokenService(
    'dhcpd rejects its configuration',
    'dhcpd',
    'xcat-network',
    'config-rejected',
    'dhcpd is down: /etc/dhcp/dhcpd.conf line 85: semicolon expected',
  ),
  {
    name: 'mn1 was lost and fenced, and mn2 has taken over',
    mon: [...offline('mn1'), fencing('target="mn1" status="success" delegate="mn2" completed="2026-11-25 04:06:25Z"')],
    notices: [{ what: 'lost', subject: 'mn1', at: at('04:06:21') }],
  },
  {
    name: 'an outage: another host has the virtual address',
    on: 'mn1',
    cib: [failedStart('xcat-vip', 'mn2', '04:18:09', taken), failedStart('xcat-vip', 'mn1', '04:18:14', taken)],
    mon: [
      stoppedOn('mn2', 'xcat-\\w+'),
      result('xcat-vip', 'start', 'mn2', 1, '04:18:09', taken),
      result('xcat-vip', 'start', 'mn1', 1, '04:18:14', taken),
    ],
    facts: (usual) => ({ ...withOwner('released')(usual), otherHolder: { known: '16:fa:7b:78:42:2b' } }),
  },
  {
    name: 'the active host was shut down in maintenance mode',
    on: 'mn1',
    cib: [(text) => text.replace('</cluster_property_set>', '<nvpair name="maintenance-mode" value="true"/>$&')],
    mon: [
      node('mn2', { online: false, expected_up: false }),
      // The role that readClusterStatus gives an unmanaged resource whose node has left.
      (text) => text.replace(/(id="xcat-\w+"[^>]*) role="Started"/g, '$1 role="Unknown"'),
      (text) => text.replace('maintenance-mode="false"', 'maintenance-mode="true"'),
      (text) => text.replaceAll('managed="true"', 'managed="false"'),
    ],
  },
  { name: 'the passive node is offline', mon: offline('mn1') },
  {
    name: 'a forgotten session locks the database',
    ...degraded(`[db-locked] ${lock}`, 'xcat-db', 'xcat-services'),
    faults: { xcatd: lock },
    remarks: ["the web server's URLs were not tested: mn2 could not list them"],
  },
  {
    name: 'the active node is lost, and cannot be fenced',
    on: 'mn1',
    mon: [
      node('mn2', { online: false, unclean: true }),
      fencing('target="mn2" status="pending"', 'target="mn2" status="failed" completed="2026-11-25 04:19:17Z"'),
    ],
  },
  {
    name: 'named did not start on mn1, so the group runs on mn2',
    cib: [failedStart('xcat-network', 'mn1', '04:06:20', noNamed)],
    mon: [result('xcat-network', 'start', 'mn1', 1, '04:06:20', noNamed)],
    notices: [],
    facts: (usual) => {
      const cluster = valueOrSkip(usual.cluster);
      const advice = remedy`fix the cause, then ${{ cleanup: 'xcat-network' }}; without a cleanup, the fail count lasts until failure-timeout`;
      const causes = [warning('mn1 cannot take over because of the fail count of xcat-network', advice)];
      return { forecast: lossForecast(cluster, {}, { missing: ['xcat-network'], causes }) };
    },
  },
  {
    name: 'the passive node lacks a Perl module',
    reasons: [
      {
        id: 'standby-perl',
        ...problem("xcatd cannot load the Perl module DBD::SQLite: Can't locate DBD/SQLite.pm", 'install its package'),
      },
    ],
  },
  {
    name: 'the clock is not synchronised',
    facts: () => ({ time: { known: { service: 'chrony', synchronised: false } } }),
  },
  brokenService(
    'named rejects its configuration',
    'named',
    'xcat-network',
    'config-rejected',
    "named is down: /etc/bind/named.conf:29: '{' expected near end of file",
  ),
  brokenService(
    "the policy table denies root's requests",
    'xcatd',
    'xcat-services',
    'policy-denies',
    policyDenialCause([{ priority: '1', name: 'root', rule: 'deny' }]),
  ),
  brokenService(
    'the console server has died',
    'goconserver',
    'xcat-services',
    'service-degraded',
    'goconserver has no process',
    { unit: 'goconserver' },
  ),
  {
    name: 'DRBD is synchronising the passive node',
    drbd: 'Primary UpToDate Connected SyncSource Inconsistent',
    cib: [fenced],
  },
  brokenService('table site lacks a port', 'xcatd', 'xcat-services', 'site-invalid', 'table site has no row xcatdport'),
  {
    name: 'an OpenHPC site has just been adopted: six files differ, and two cron jobs need the test',
    facts: () => {
      const files = (digest: string, time: string, ...names: string[]) => ({
        files: Object.fromEntries(names.map((name) => [name, [digest, at(time)]])),
      });
      const sources = ['/etc/munge/munge.key', '/etc/slurm/slurm.conf'];
      const ofServices = ['/etc/chrony.conf', '/etc/rsyslog.conf'];
      const sections = {
        ...listing().sections,
        synclists: files('x', '01:45:00', ...sources),
        services: files('x', '01:45:00', ...ofServices, '/etc/rsyslog.d/ohpc.conf', '/etc/httpd/conf.d/ohpc.conf'),
        other: files('x', '01:45:00', '/etc/security/limits.conf'),
      };
      const fresh = { synclists: files('y', '03:30:00', ...sources), services: files('y', '03:30:00', ...ofServices) };
      const { known } = comparison({ at: at('04:19:48'), sections: { ...listing().sections, ...fresh } });
      const jobs = ['tabprune auditlog -d 90', 'updatenode compute -F'].map((command, index) => {
        const place = `/etc/cron.d/xcat line ${index + 1}`;
        const line = `0 3 * * * root /usr/sbin/xcatha-failover --is-active && ${command}`;
        const guarding = { where: `replace ${place} with`, line };
        const does = `runs ${command.split(' ')[0]}`;
        return { file: '/etc/cron.d/xcat', place, id: command, digest: '', isForXcat: true, does, guarding };
      });
      return { comparison: { known: { ...known, own: listing({ sections, jobs }) } } };
    },
  },
];

const services = ['xcatd', 'goconserver', 'named', 'dhcpd', 'http', 'ntp', 'tftp'];

/** The recorded CIB has the history of mn1, and the recorded state has the group on mn2. */
const historyOnSecond: Edit = (text) =>
  text.replace(/<status>.*/s, (status) => status.replace(/mn[12]/g, (name) => (name === 'mn1' ? 'mn2' : 'mn1')));

/** The recorded cluster had no xcat-network. It starts together with the database. */
const withNetworkHistory: Edit = (text) =>
  text.replace(
    /<lrm_resource id="xcat-db".*?<\/lrm_resource>/s,
    (one) => one + one.replaceAll('xcat-db', 'xcat-network'),
  );

async function factsOf(situation: Situation): Promise<CheckFacts> {
  const { on, drbd, cib = [], mon = [], faults = {}, reasons = [], remarks = [] } = situation;
  const all = (edits: readonly Edit[]) => (text: string) => edits.reduce((done, edit) => edit(done), text);
  const edits = { cib: all([historyOnSecond, withNetworkHistory, ...cib]), ...(mon.length > 0 && { mon: all(mon) }) };
  const usual = {
    ...(await (drbd ? drbdFacts({ drbd, ...edits }) : (on ? passiveFacts : goodFacts)({}, edits))),
    now,
    comparison: comparison({ node: on ? 'mn2' : 'mn1', at: at('04:19:48') }),
    services: { known: on ? [] : services.map((name) => ({ name, units: [name], problem: faults[name] })) },
  };
  const cluster = valueOrSkip(usual.cluster);
  const isAlone = cluster.situation.nodes.some(({ online }) => !online);
  const facts = {
    ...usual,
    ...(isAlone && { comparison: { known: { ...valueOrSkip(usual.comparison), others: [] } } }),
    ...situation.facts?.(usual),
  };
  const verdict = { at: at('04:19:20'), isCompared: true, reasons: [...reasons, ...differences(facts)], remarks };
  const published = { verdicts: new Map([['mn1', verdict]]) };
  return { ...facts, readiness: judgeReadiness(cluster, facts.forecast, published, now.getTime() / 1000) };
}

/** What the readiness test finds on mn1, which sees the comparison from the other side. */
function differences(facts: CheckFacts): Finding[] {
  const cluster = valueOrSkip(facts.cluster);
  const { own, others } = valueOrSkip(facts.comparison);
  if (cluster.node === 'mn1' || others.length === 0) return [];
  const there = {
    ...facts,
    cluster: { known: { ...cluster, node: 'mn1' } },
    comparison: { known: { own: others[0].listing, others: [{ ...others[0], node: 'mn2', listing: own }] } },
  };
  return localStateChecks
    .filter(({ notReadyIf }) => notReadyIf.length > 0)
    .map(({ id, judge }) => ({ ...mergeFindings(judge(there, 'readiness')), id }))
    .filter(({ severity }) => severity !== 'ok');
}

/** What xcatha-failover prints if it refuses a move because of a synclist's sources. Empty if it does not. */
function refusedMove(facts: CheckFacts): string {
  const { own, others } = valueOrSkip(facts.comparison);
  const found = others.map((peer) =>
    synclistFinding(makePair({ ...own, node: 'mn2' }, { ...peer.listing, node: peer.node }, 'mn2')),
  );
  if (found[0]?.severity !== 'warning') return '';
  const { messages } = describeFailure(
    toFailure('synclists-differ', refusalFinding(found[0], 'nodes-synclists')),
    false,
  );
  return messages.map((message) => formatMessage(message, 'xcatha-failover: ', plain)).join('');
}

/** What the commands print where the output is no terminal. */
export async function outputOf(situation: Situation): Promise<{ status: string; check: string; move: string }> {
  const facts = await factsOf(situation);
  const { notices = [{ what: 'registered', subject: '', at: at('04:06:24') }] } = situation;
  const report = buildStatusReport({
    ...facts,
    log: { operations: [], notices: notices.map((one) => ({ ...one, exact: false })) },
    retrying: { known: undefined },
    actionWaits: { known: [] },
    lastBackup: {
      created: new Date(at('04:08:00') * 1000).toISOString(),
      node: 'mn2',
      path: '/var/backups/xcat/xcatha-20261125T040800Z',
    },
    moves: new Map(),
    isRetryTimerActive: { known: true },
  });
  return {
    status: describeStatus(report, plain, now),
    check: describeResults(checked(facts), plain, 'found'),
    move: refusedMove(facts),
  };
}

export async function transcriptOf(situation: Situation): Promise<string> {
  const { status, check, move } = await outputOf(situation);
  return `$ xcatha-setup status\n${status}\n$ xcatha-setup check\n${check}${move && `\n$ xcatha-failover -d\n${move}`}`;
}
