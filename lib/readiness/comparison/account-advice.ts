import { type Remedy, remedy } from '../../findings/remedy';
import { shellWord } from '../../host/programs/shell-word';
import { lostAccounts } from '../../resources/host-files/accounts/decide';
import { rootAccount } from '../../resources/host-files/unsettled';
import type { Conflict } from './forecast';

/** How many accounts a command names. */
const namedLimit = 10;

/** What to do about these conflicts between accounts. */
export function accountAdvice(conflicts: readonly Pick<Conflict, 'name' | 'kind'>[]): Remedy {
  const accounts = conflicts.filter(
    ({ name, kind }) => !name.startsWith('/') && (name !== rootAccount || kind === 'lost'),
  );
  const copied = new Set(accounts.filter(({ kind }) => kind === 'own' || kind === 'lost').map(({ name }) => name));
  // A user stands for the group of its name.
  const names = [...copied].filter(
    (name) => !(name.startsWith('group:') && copied.has(name.replace('group:', 'user:'))),
  );
  const areManyLost = conflicts.filter(({ kind }) => kind === 'lost').length > 2 * namedLimit;
  const printable = areManyLost ? [lostAccounts] : names.filter((name) => !/\p{Cc}/u.test(name));
  const named = printable.slice(0, namedLimit);
  return [
    accounts.some(({ name }) => !copied.has(name)) ? 'give each of these accounts the same id on all nodes' : [],
    named.length > 0
      ? remedy`on the host whose accounts are right, run ${{ command: `xcatha-setup sync ${named.map((name) => shellWord(name)).join(' ')}` }}`
      : [],
  ];
}
