import type { Deadline } from '../../ocf/deadline';
import { runForOutput } from './run';

/** A service unit on this node. */
export interface LocalUnit {
  /** The name that was asked for, without `.service`. */
  readonly name: string;
  /** The unit's primary name, which differs if `name` is an alias. */
  readonly realName: string;
  /** systemd can start it: it has a valid unit file, and is not masked. */
  readonly installed: boolean;
  /** It starts at boot. */
  readonly enabled: boolean;
  /** It is active, starting or reloading. */
  readonly running: boolean;
}

/** Queries systemd for the state of these units. @throws Failure as runForOutput. */
export function localUnits(names: readonly string[], deadline: Deadline): Promise<LocalUnit[]> {
  return Promise.all(
    names.map(async (name) => {
      const words = ['show', '--property=Id,LoadState,ActiveState,UnitFileState', `${name}.service`];
      const stdout = await runForOutput('systemctl', words, { deadline, timeoutMs: 15_000 });
      return {
        name,
        realName: /^Id=(.+)\.service$/m.exec(stdout)?.[1] ?? name,
        installed: /^LoadState=loaded$/m.test(stdout),
        enabled: /^UnitFileState=enabled/m.test(stdout),
        running: /^ActiveState=(active|activating|reloading)$/m.test(stdout),
      };
    }),
  );
}
