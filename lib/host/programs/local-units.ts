import type { Deadline } from '../../ocf/deadline';
import { runOk } from './run';

/** A service unit on this node. */
export type LocalUnit = Readonly<Awaited<ReturnType<typeof localUnits>>[number]>;

/** Queries systemd for the state of these units. @throws Failure as runOk. */
export function localUnits(names: readonly string[], deadline: Deadline) {
  return Promise.all(
    names.map(async (name) => {
      const words = ['show', '--property=Id,LoadState,ActiveState,UnitFileState', `${name}.service`];
      const { stdout } = await runOk('systemctl', words, { deadline, timeoutMs: 15_000 });
      return {
        name,
        /** The unit's primary name, which differs if `name` is an alias. */
        realName: /^Id=(.+)\.service$/m.exec(stdout)?.[1] ?? name,
        /** systemd can start it: it has a valid unit file, and is not masked. */
        installed: /^LoadState=loaded$/m.test(stdout),
        enabled: /^UnitFileState=enabled/m.test(stdout),
        running: /^ActiveState=(active|activating|reloading)$/m.test(stdout),
      };
    }),
  );
}
