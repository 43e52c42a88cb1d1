import { type Finding, listText, mergeFindings, ok, problem, warning } from '../../findings/finding';
import { remedy, rollbackCmd } from '../../findings/remedy';
import { bytesText } from '../../host/storage/directory';
import { packageName } from '../../xcat/distribution';
import { type Check, check, takeoverCheck } from '../check';
import { NotApplicable, valueOrSkip } from '../fact';
import { databaseTool, optionalTools, requiredTools, type Tool } from '../facts/tools';
import type { Facts } from '../queries';
import { selinuxCheck } from './selinux';

/** systemd refuses to reload with less space free in /run (RELOAD_DISK_SPACE_MIN), and every start needs a reload. */
const runBytes = 16 * 1024 * 1024;
const lowBytes = 64 * 1024 * 1024;
const lowInodes = 500;

/** Runs of xcatha-setup on this node. */
export type SetupRunFacts = Pick<Facts, 'atWork' | 'unfinished' | 'removing'>;

/** Reports a run of xcatha-setup that is in progress on this node, or was interrupted. Throws if that cannot be determined. */
export function setupRunFinding({ atWork, unfinished, removing }: SetupRunFacts): Finding | undefined {
  if (atWork !== undefined) {
    return warning(`xcatha-setup is running on this node (process ${atWork})`, 'wait for it, then check again');
  }
  if (valueOrSkip(removing)) {
    return problem('a removal on this node was interrupted', remedy`finish it: ${{ command: 'xcatha-setup remove' }}`);
  }
  if (!valueOrSkip(unfinished)) return undefined;
  const advice = remedy`run it again to continue, or undo it: ${rollbackCmd}`;
  return problem('a run of xcatha-setup on this node was interrupted', advice);
}

/** What every node of the cluster needs. */
export const hostChecks: readonly Check[] = [
  check(
    'setup-finished',
    'the last run of xcatha-setup has finished',
    (facts) =>
      setupRunFinding(facts) ??
      ok(facts.localSet === undefined ? 'xcatha-setup has not run here' : `set up for data set ${facts.localSet}`),
  ),
  takeoverCheck('agents-installed', 'the four agents are installed', ({ missingAgents }) =>
    missingAgents.length === 0
      ? ok('/usr/lib/ocf/resource.d/xcat')
      : problem(
          `not in /usr/lib/ocf/resource.d/xcat: ${missingAgents.join(', ')}`,
          'install the same release of xcatha on both nodes',
        ),
  ),
  takeoverCheck(
    'tools-installed',
    'the programs that xcatha calls are installed',
    (facts) => {
      const installed = valueOrSkip(facts.tools);
      const database = facts.settings?.database;
      return mergeFindings(
        toolFinding(installed, requiredTools, true),
        toolFinding(installed, optionalTools, false),
        database && toolFinding(installed, [databaseTool(database)], database !== 'sqlite'),
      );
    },
    { notReadyIf: ['problem'] },
  ),
  check('time-service', 'a time service runs', ({ time }) => {
    const { service } = valueOrSkip(time);
    if (service !== undefined) return ok(`unit ${service} runs`);
    return warning(
      'no time service runs (chrony, ntp, systemd-timesyncd)',
      'start and enable one on both nodes: certificates and log timestamps need a correct clock',
    );
  }),
  check('time-synchronised', 'the clock is synchronised', ({ time }) => {
    const { synchronised } = valueOrSkip(time);
    if (synchronised === undefined) throw new NotApplicable('timedatectl does not report synchronisation');
    if (synchronised) return ok('NTPSynchronized=yes');
    return warning(
      'the kernel says that the clock is not synchronised',
      remedy`check the time service: ${{ command: 'chronyc tracking' }}`,
    );
  }),
  takeoverCheck('room-here', 'the file systems of this node have free space', ({ room }) => {
    const places = valueOrSkip(room);
    const text = ({ path, freeBytes }: (typeof places)[number]) => `${path} has ${bytesText(freeBytes)} free`;
    const readOnly = places.filter(({ isReadOnly }) => isReadOnly).map(({ path }) => path);
    const effect = 'the management node could not start here';
    if (readOnly.length > 0)
      return problem({ evidence: `mounted read-only: ${readOnly.join(', ')}`, effect }, 'dmesg says why');
    const run = places.find(({ path, freeBytes }) => path === '/run' && freeBytes < runBytes);
    if (run) {
      const seen = { evidence: text(run), effect: `${effect}, systemd needs ${bytesText(runBytes)}` };
      return problem(seen, remedy`see what fills it: ${{ command: 'du -x /run' }}`);
    }
    const low = places.flatMap((place) => {
      const { path, freeBytes, freeInodes = lowInodes } = place;
      if (path !== '/run' && freeBytes < lowBytes) return [text(place)];
      return freeInodes < lowInodes ? [`${path} has ${freeInodes} free inodes`] : [];
    });
    if (low.length === 0) return ok(places.map(text).join(', '));
    return warning(
      low.join(', '),
      'free some space: logs, the cluster and the services of the management node write there',
    );
  }),
  check('distribution-known', 'the distribution is one that xcatha knows', ({ assumptions }) =>
    assumptions === undefined
      ? ok('its units and directories are known')
      : warning(assumptions, 'check that these are the units and directories of this node'),
  ),
  selinuxCheck,
];

/** Reports missing tools: as a problem if they are `needed`, else as a warning. */
export function toolFinding(
  installed: Readonly<Record<string, boolean>>,
  tools: readonly Tool[],
  needed: boolean,
): Finding {
  const missing = tools.filter(({ names }) => !names.some((name) => installed[name]));
  if (missing.length === 0)
    return ok(tools.flatMap(({ names }) => names.find((name) => installed[name]) ?? []).join(', '));
  const evidence = missing.map(({ names, purpose }) => `${names.join(' or ')} (for ${purpose})`);
  const packages = [...new Set(missing.map(({ from }) => packageName(from)))];
  const advice = `install the package${packages.length > 1 ? 's' : ''} ${listText(packages)}`;
  return (needed ? problem : warning)(`not installed: ${evidence.join('; ')}`, advice);
}
