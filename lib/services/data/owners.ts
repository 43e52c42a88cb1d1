import { type Accounts, localAccounts } from '../../host/accounts';
import type { Log } from '../../ocf/log';
import type { RoleState } from '../../role-state/role-state';
import type { ServiceName } from '../catalogue';
import { runOnStorage } from './directories';
import { type OwnerChange, readDataRecord, type ServiceDataRecord, writeDataRecord } from './record';

/** Spare ids are counted down from here: above the ids of ordinary accounts, and valid in a user namespace. */
const highestSpareId = 64_999;

/**
 * Files store numeric UIDs and GIDs, and an account may have a different one on this node. Gives the files below `sources` the ids in
 * `own`, while the service is stopped. Each change is recorded before it begins, so that the next start on any node can complete it.
 * Returns the service's record as it is stored; the caller replaces its `accounts` and `ownerChange`. @throws Failure `storage-*`.
 */
export async function remapOwners(
  name: ServiceName,
  own: Accounts,
  sources: readonly string[],
  roleState: RoleState,
  log: Log,
): Promise<ServiceDataRecord> {
  let record = await readDataRecord(roleState, name);
  let ids = record.accounts;
  if (!ids || sources.length === 0) return record;
  const { ownerChange: begun } = record;
  // An earlier release may have changed the owners since, and kept the entry.
  let change = begun && ids[begun.kind][begun.account] === begun.from ? begun : nextChange(ids, own);
  while (change) {
    const { kind, account, from, to } = change;
    const next: ServiceDataRecord = { ...record, accounts: ids, ownerChange: change };
    await writeDataRecord(roleState, name, record, next);
    record = next;
    log.info(
      `${sources.join(', ')}: changing the files of ${account} from ${kind === 'users' ? 'UID' : 'GID'} ${from} to ${to}`,
    );
    const sign = kind === 'users' ? '' : ':';
    const words = ['/bin/chown', '--recursive', '--no-dereference', `--from=${sign}${from}`, `${sign}${to}`, '--'];
    await runOnStorage(roleState.directory, [...words, ...sources], roleState.deadline);
    ids = { ...ids, [kind]: { ...ids[kind], [account]: to } } as Accounts;
    change = nextChange(ids, own);
  }
  return record;
}

/** Never moves files to an id that another account has yet to leave. Where ids are swapped, one account moves to a spare id first. */
function nextChange(ids: Accounts, own: Accounts): OwnerChange | undefined {
  for (const kind of ['users', 'groups'] as const) {
    const needed = Object.entries(own[kind]).flatMap(([account, to]) => {
      const from = ids[kind][account];
      return from === undefined || from === to ? [] : [{ kind, account, from, to }];
    });
    const [first] = needed;
    if (!first) continue;
    const unblocked = needed.find(({ to }) => !needed.some(({ from }) => from === to));
    return unblocked ?? { ...first, to: spareId([ids[kind], localAccounts()[kind]].flatMap(Object.values)) };
  }
  return undefined;
}

function spareId(taken: readonly number[]): number {
  let id = highestSpareId;
  while (taken.includes(id)) id--;
  return id;
}
