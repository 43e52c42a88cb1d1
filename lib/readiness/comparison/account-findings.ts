import { countedList, ok, warning } from '../../findings/finding';
import { NotApplicable } from '../../inspection/fact';
import { lostAccounts } from '../../resources/host-files/accounts/decide';
import { label } from '../../resources/host-files/accounts/entries';
import { rootAccount } from '../../resources/host-files/unsettled';
import { accountAdvice } from './account-advice';
import { type DetailedFinding, nameText } from './file-findings';
import type { Forecast } from './forecast';
import { ignoreAdvice, type Pair } from './pair';

/** The accounts whose difference `xcatha-setup sync` settles by a copy. */
export function accountsToCopy({ conflicts, accounts }: Forecast): string[] {
  const apart = conflicts.filter(({ kind, name }) => (kind === 'own' || kind === 'lost') && name !== lostAccounts);
  return [...apart.map(({ name }) => name), ...(accounts?.locked ?? [])];
}

/** The accounts that the merge cannot make the same on both hosts. The checks of the synclists have those that one distributes. */
export function accountFinding({ forecast, other }: Pair): DetailedFinding {
  if (!forecast?.accounts && !forecast?.conflicts.some(({ name }) => name === lostAccounts))
    throw new NotApplicable('the accounts do not move, or are not listed yet');
  const conflicts = forecast.conflicts.filter(({ name, uses }) => uses.length === 0 && name !== rootAccount);
  const locked = forecast.accounts?.locked ?? [];
  if (conflicts.length + locked.length === 0) return ok(`compared with ${other.node}`);
  const texts = [
    ...conflicts.map(({ name, reason }) => `${nameText(name)} ${reason}`),
    ...locked.map((name) => `${label(name)} is locked only on ${forecast.passive.node}`),
  ];
  const asLost = locked.map((name) => ({ name, kind: 'lost' as const }));
  const ofFiles = conflicts.some(({ name }) => name === lostAccounts) ? 'repair the account files' : [];
  return warning(countedList('accounts differ', texts), [
    accountAdvice([...conflicts, ...asLost]),
    ofFiles,
    ignoreAdvice,
  ]);
}
