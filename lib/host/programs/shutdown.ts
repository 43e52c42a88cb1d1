import { Deadline } from '../../ocf/deadline';
import { errorText, Failure } from '../../ocf/failure';
import { agentDepsTarget, clusterManagedUnits } from './owned-units';
import { run } from './run';

const pollMs = 1000;
/** Most starts end within this time, and then systemd is not asked at all. */
const usualStartMs = 5000;

/**
 * Waits for a start action, unless the node shuts down first. Pacemaker waits for a running start before it stops anything, and from the
 * beginning of a shutdown systemd refuses to start our units and holds their stop jobs back until Pacemaker has ended. So the start could
 * never finish, nor could an xCAT command that it has called. The stop action that follows cleans up, as after a start that was killed.
 * @throws Failure `node-stopping`, or what `start` throws.
 */
export async function abortOnShutdown(start: Promise<void>, quietMs = usualStartMs): Promise<void> {
  const reason = 'start aborted: the node or Pacemaker is shutting down, and systemd starts no more units';
  const quiet = Deadline.in(quietMs);
  let timer: NodeJS.Timeout | undefined;
  const shutdown = new Promise<never>((_resolve, reject) => {
    timer = setInterval(async () => {
      if (quiet.remaining() <= 0 && (await unitsWaitForPacemaker())) reject(new Failure('node-stopping', reason));
    }, pollMs);
  });
  const explained = start.catch(async (error: unknown) => {
    throw (await unitsWaitForPacemaker()) ? new Failure('node-stopping', `${reason} (${errorText(error)})`) : error;
  });
  await Promise.race([explained, shutdown]).finally(() => clearInterval(timer));
}

/**
 * Whether Pacemaker is being stopped, and a job waits that a start may need. Without a shutdown that happens through a unit that Pacemaker
 * is ordered after: DHCP servers start after time-sync.target, whose own start waits until Pacemaker has ended. Never throws.
 */
async function unitsWaitForPacemaker(): Promise<boolean> {
  const { stdout } = await run('systemctl', ['list-jobs', '--full', '--no-legend'], { timeoutMs: 5000 });
  const jobs = stdout.split('\n').map((line) => {
    const [, unit = '', type, state] = line.trim().split(/\s+/);
    return { unit, type, state };
  });
  if (!jobs.some(({ unit, type }) => unit === 'pacemaker.service' && type !== 'start')) return false;
  const ordered = [agentDepsTarget, ...clusterManagedUnits().map((unit) => `${unit}.service`)];
  const waiting = jobs.filter(({ state }) => state === 'waiting');
  return waiting.some(({ unit, type }) => ordered.includes(unit) || (type === 'start' && unit.endsWith('.service')));
}
