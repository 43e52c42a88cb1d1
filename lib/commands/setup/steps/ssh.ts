import { existsSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { isActiveHere } from '../../../changes/runner/membership';
import {
  plannedAddresses,
  type RemovalContext,
  type RemovalStep,
  type SetupContext,
  type Step,
  StepPlan,
} from '../../../changes/runner/step';
import { Deadline } from '../../../ocf/deadline';
import { errorText } from '../../../ocf/failure';
import { savedStateIn } from '../../../resources/saved-state/saved-state';
import {
  type HostKeys,
  installedSshFiles,
  installSsh,
  localHostKeys,
  savedHostKeys,
  saveHostKeys,
  sshDirectory,
  sshFiles,
  sshSocket,
  sshState,
  uninstallSsh,
} from '../../../resources/services/ssh';

const sshSetupMs = 60_000;

interface SshMemo {
  /** This node had no files for the socket before this run. */
  readonly isNew: boolean;
  /** The shared directory, if this run saved the keys there. */
  readonly savedIn: string | undefined;
}

/**
 * The virtual addresses present the host keys of the first node, which clients know already if its address became the virtual one.
 * xCAT works without this, so a failure is only a warning.
 */
export const sshKeysStep: Step<SshMemo> = {
  id: 'ssh',
  name: 'the ssh host keys',
  title: ({ address }) => `ssh to ${address.ip} gets the same host key on every node`,

  async check(context) {
    const { state } = await sshState(Deadline.in(sshSetupMs));
    if (state === 'no-sshd') return StepPlan.unneeded('sshd does not run on this node');
    if (state === 'masked') return StepPlan.unneeded(`${sshSocket} is masked`);
    if (state === 'no-nft')
      return postponed(context, 'nft is not installed: install nftables, then run the set-up again');
    const saved = await keysOfSet(context);
    if (!saved && context.activeOn !== undefined && !isActiveHere(context))
      return postponed(context, `no keys are saved: run the set-up on the active node ${context.activeOn}, then here`);
    if (saved && state === 'serving' && isDeepStrictEqual(installedSshFiles(), sshFiles(saved, addressesOf(context))))
      return StepPlan.done(`${sshSocket} listens`);
    return StepPlan.todo(
      ...(saved ? [] : ["save this node's ssh host keys for the other nodes"]),
      `copy the saved host keys to ${sshDirectory}`,
      `systemctl enable --now ${sshSocket}`,
    );
  },

  async run({ context, memo, note, warn }) {
    const deadline = Deadline.in(sshSetupMs);
    const saved = await keysOfSet(context);
    await note(memo ?? { isNew: !existsSync(sshDirectory), savedIn: saved ? undefined : context.directory });
    try {
      const keys = saved ?? (await localHostKeys(deadline));
      if (!saved) await saveHostKeys(keys, savedStateIn(context.directory, deadline));
      await installSsh(sshFiles(keys, addressesOf(context)), deadline);
    } catch (error) {
      warn(`ssh to ${context.address.ip} still gets this node's own host key: ${errorText(error)}`);
    }
  },

  async undo({ memo: { isNew, savedIn } }) {
    const deadline = Deadline.in(sshSetupMs);
    if (isNew) await uninstallSsh(deadline);
    if (savedIn !== undefined) await saveHostKeys(undefined, savedStateIn(savedIn, deadline));
  },
};

function postponed({ address }: SetupContext, why: string): StepPlan {
  return {
    ...StepPlan.unneeded(why),
    warnings: [`ssh to ${address.ip} gets this node's own host key, because ${why}`],
  };
}

/** A new data set does not inherit the keys of a former one in the same directory. */
async function keysOfSet({ mode, directory, relayed }: SetupContext): Promise<HostKeys | undefined> {
  if (relayed) return relayed.hostKeys;
  return mode === 'create' ? undefined : savedHostKeys(savedStateIn(directory, Deadline.in(sshSetupMs)));
}

function addressesOf(context: SetupContext): string[] {
  return plannedAddresses(context).map(({ ip }) => ip);
}

/** For a host that keeps the virtual address, at which clients know the keys of the first node. */
async function changedKeyWarnings({ node, ip, directory }: RemovalContext): Promise<string[]> {
  const deadline = Deadline.in(sshSetupMs);
  const saved = await savedHostKeys(savedStateIn(directory, deadline));
  const own = await localHostKeys(deadline).catch(() => undefined);
  if (!saved || isDeepStrictEqual(saved.keys, own?.keys)) return [];
  return [`ssh to ${ip} will get the host key of ${node}, so clients will report a changed key`];
}

export const removeSshKeysStep: RemovalStep = {
  id: 'remove-ssh',
  title: ({ node }) => `${node} has only its own ssh host keys`,

  async check(context) {
    if (!existsSync(sshDirectory)) return StepPlan.unneeded('the set-up installed no other keys');
    const plan = StepPlan.todo(`systemctl disable --now ${sshSocket}`, `remove ${sshDirectory}`);
    return { ...plan, warnings: context.kept ? await changedKeyWarnings(context) : [] };
  },

  async run({ context: { takesData, manifest, directory } }) {
    const deadline = Deadline.in(sshSetupMs);
    if (takesData && manifest) await saveHostKeys(undefined, savedStateIn(directory, deadline));
    await uninstallSsh(deadline);
  },
};
