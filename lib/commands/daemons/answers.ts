import type { Handlers } from '../../readiness/questions';

/** How this node answers each question of readiness/questions.ts. Usually there is none, so each handler loads its code when it runs. */
export function questionHandlers(say: (line: string) => void): Handlers {
  return {
    async report({ occasion }, _asker, deadline) {
      const { reportAndTest } = await import('./readiness-duties.js');
      return reportAndTest(occasion, say, deadline);
    },

    async requirements(details, _asker, deadline) {
      await (await import('./readiness-duties.js')).announceTakeover(deadline);
      return (await import('../../readiness/answer.js')).answerRequirements(details, deadline);
    },

    async target({ directory }) {
      return (await import('../failover/target.js')).describeTarget(directory);
    },

    async newDisk(disk, asker, deadline) {
      await (await import('./maintain-disk-guard.js')).maintainDiskGuard(deadline);
      return { fault: await (await import('../../readiness/new-disk.js')).newDiskFault(disk, asker) };
    },

    async accounts(details, _asker, deadline) {
      await (await import('../../readiness/comparison/passive-accounts.js')).publishEntries(details, deadline);
      return {};
    },

    async digests(paths, _asker, deadline) {
      const { answerDigests } = await import('../../readiness/comparison/passive-writes-equal.js');
      return answerDigests(paths, deadline);
    },
  };
}
