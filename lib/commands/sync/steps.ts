import { type PlainStep, StepPlan } from '../../changes/runner/step';
import { shortListText } from '../../findings/finding';
import { Deadline } from '../../ocf/deadline';
import { nameText } from '../../readiness/comparison/file-findings';
import { noteEqualFiles } from '../../readiness/comparison/passive-writes-equal';
import { entriesOf } from '../../resources/host-files/accounts/copy';
import { label } from '../../resources/host-files/accounts/entries';
import { versionOf } from '../../resources/host-files/file-state';
import { replacedDirectory } from '../../resources/host-files/host-record';
import { describeChange } from './difference';
import { decideConflicts, rootPassword } from './host';
import type { Copy, SyncPlan } from './plan';
import { askHost, type Host, type Source } from './remote';
import { restartAdvice } from './restarts';

// The steps of `xcatha-setup sync`. Each replaces whole files and keeps the former ones, so a run that was killed is simply repeated.

type SyncStep = PlainStep<SyncPlan>;

/** How many files a plan lists. */
const listedLimit = 200;
const lockMs = 60_000;

function replacesFile({ there: { state } }: Copy): boolean {
  return state !== undefined && state.kind !== 'directory';
}

const files: SyncStep = {
  id: 'sync-files',
  title: ({ own, other }) => `${other?.node} has the files of ${own.node}`,
  applies: ({ copies }) => copies.length > 0,
  async check(plan) {
    const { copies, other, backups } = plan;
    const lines: string[] = [];
    for (const { path, here, there } of copies.slice(0, listedLimit))
      lines.push(...(await describeChange(path, there, here)));
    if (copies.length > listedLimit) lines.push(`and ${copies.length - listedLimit} more files`);
    if (copies.some(replacesFile)) lines.push(`keep the former files in ${backups} on ${other?.node}`);
    return StepPlan.todo(...lines, ...restartsAfter(plan).map((advice) => `afterwards, you must ${advice}`));
  },
  async run({ context: { copies, other, backups }, stop, say }) {
    const changes = copies.map(({ path, here: { state, size, modified }, there }) => ({
      path,
      state,
      size,
      modified,
      replaces: versionOf(there.state),
    }));
    const sources = copies.flatMap(({ path, here }): Source[] => (here.state?.kind === 'file' ? [[path, here]] : []));
    say(`changing ${shortListText(copies.map(({ path }) => nameText(path)))}`);
    if (copies.some(replacesFile)) say(`the former files are kept in ${backups} on ${other?.node}`);
    await askHost(other as Host, { action: 'files', changes, backups }, stop, sources);
  },
};

const written: SyncStep = {
  id: 'sync-written',
  title: ({ own }) => `the files that were written on ${own.node} count as copied`,
  applies: (plan) => plan.written.length > 0,
  check: async (plan) =>
    StepPlan.todo(
      `stop reporting ${shortListText(plan.written.map(({ path }) => nameText(path)))}; this host's copies stay`,
    ),
  run: ({ context }) =>
    noteEqualFiles(
      context.written.map(({ path, here }) => [path, here.stamp]),
      Deadline.in(lockMs),
    ),
};

const password: SyncStep = {
  id: 'sync-password',
  title: ({ own, other }) => `root on ${other?.node} has the password of ${own.node}`,
  applies: ({ copiesPassword }) => copiesPassword,
  check: async ({ other, backups }) =>
    StepPlan.todo("copy the hash of root's password", `keep the former /etc/shadow in ${backups} on ${other?.node}`),
  async run({ context: { other, backups }, stop, say }) {
    say(`the former /etc/shadow is kept in ${backups} on ${other?.node}`);
    await askHost(other as Host, { action: 'password', hash: rootPassword(), backups }, stop);
  },
};

const accounts: SyncStep = {
  id: 'sync-accounts',
  title: ({ own, other }) => `${other?.node} has the accounts of ${own.node}`,
  applies: (plan) => plan.accounts.length > 0,
  async check({ accounts: names, other, backups }) {
    const here = new Set((await entriesOf(names)).map(({ name }) => name));
    const lines = names.slice(0, listedLimit).map((name) => {
      if (here.has(name)) return `copy ${nameText(label(name))}, with its memberships`;
      return `delete ${nameText(label(name))}${name.startsWith('user:') ? ', and set its home directory aside' : ''}`;
    });
    if (names.length > listedLimit) lines.push(`and ${names.length - listedLimit} more accounts`);
    return StepPlan.todo(...lines, `keep the former account files in ${backups} on ${other?.node}`);
  },
  async run({ context: { accounts: names, other, backups }, stop, say }) {
    say(`the former account files are kept in ${backups} on ${other?.node}`);
    await askHost(other as Host, { action: 'accounts', names, entries: await entriesOf(names), backups }, stop);
  },
};

const conflicts: SyncStep = {
  id: 'sync-conflicts',
  title: ({ own, choice }) =>
    choice === 'keep'
      ? `the management node has the versions of ${own.node}`
      : `${own.node} has the management node's versions`,
  applies: (plan) => plan.conflicts.length > 0,
  async check(plan) {
    const { own, other, choice, backups } = plan;
    const lines: string[] = [];
    for (const { name, reason, here, saved } of plan.conflicts) {
      const winner = choice === 'keep' ? "the active node's" : "the management node's";
      if (!here) lines.push(`${nameText(name)} ${reason}; ${winner} version is used from now on`);
      else
        lines.push(
          ...(await (choice === 'keep' ? describeChange(name, saved, here) : describeChange(name, here, saved))),
        );
    }
    const place = choice === 'keep' ? `${backups} on ${(own.isActive ? own : other)?.node}` : replacedDirectory;
    const restarts = choice === 'take' ? restartsAfter(plan).map((advice) => `afterwards, you must ${advice}`) : [];
    return StepPlan.todo(...lines, `keep the former files in ${place}`, ...restarts);
  },
  async run({ context: { own, other, choice, backups, conflicts: all }, stop, say }) {
    const names = all.map(({ name }) => name);
    say(`the former files are kept in ${choice === 'keep' ? backups : replacedDirectory} on the active node`);
    if (own.isActive) await decideConflicts(choice, names, backups);
    else await askHost(other as Host, { action: 'keep', names, backups }, stop);
  },
};

export const syncSteps: readonly SyncStep[] = [files, written, password, accounts, conflicts];

/** What the administrator has to do after the run. */
export function restartsAfter({ own, other, copies, conflicts: all, choice, included }: SyncPlan): string[] {
  if (choice === 'take')
    return restartAdvice(
      all.map(({ name }) => name),
      own,
      included,
    );
  return other
    ? restartAdvice(
        copies.map(({ path }) => path),
        other,
        included,
      )
    : [];
}
