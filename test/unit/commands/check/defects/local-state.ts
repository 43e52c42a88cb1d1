import type { CheckFacts } from '../../../../../lib/commands/check/inspect';
import { comparison } from '../reports';
import type { Defect } from './edits';

const warning = (id: string, evidence: RegExp, facts: Partial<CheckFacts>): Defect => ({
  id,
  state: 'warning',
  evidence,
  look: () => facts,
});

/** mn2 has saved its accounts, and the passive mn1 has one more. */
function withOwnAccount() {
  const root = { name: 'user:root', id: '0', isSystem: true };
  const savedFiles = {
    origin: '',
    used: [],
    files: {},
    unsettled: [],
    distributed: [],
    accounts: { entries: [{ ...root, stamp: 'a' }], unsettled: [] },
  };
  const accounts = { entries: [root, { name: 'user:installer', id: '1000' }], hasGshadow: true, agreed: {} };
  const { known } = comparison({
    isActive: false,
    movesFiles: true,
    ownFiles: { files: {}, unreachable: [], accounts },
  });
  return { known: { ...known, own: { ...known.own, savedFiles } } };
}

export const localStateDefects: readonly Defect[] = [
  warning('nodes-reporting', /xcatha-compare\.timer does not run/, {
    comparison: { known: { ...comparison().known, timerRuns: false } },
  }),
  warning(
    'nodes-synclists',
    /^\/etc\/passwd differs on mn1 and \/srv\/\* is missing on mn2 \(its report is 60 s old\)$/,
    {
      comparison: comparison({}, { synclists: { '/etc/passwd': 'x', '/srv/*': 'y' } }),
    },
  ),
  warning('nodes-plugins', /site\.pm is missing on mn1/, { comparison: comparison({}, { xcat: {} }) }),
  warning('nodes-credentials', /~alice\/\.xcat differs on mn1/, {
    comparison: comparison({}, { credentials: { '~alice/.xcat': 'x' } }),
  }),
  warning('nodes-forwarding', /ip_forward is 1 on mn2 and 0 on mn1/, {
    comparison: comparison({ forwarding: { 'net.ipv4.ip_forward': '0' } }),
  }),
  warning('nodes-files', /rsyslog\.conf is missing on mn1/, { comparison: comparison({}, { services: {} }) }),
  warning('nodes-routes', /^10\.99\.0\.0\/16 is routed via 10\.88\.0\.250 on mn2 and has no route on mn1/, {
    comparison: comparison({ routes: [] }),
  }),
  warning('nodes-time', /^mn2 serves NTP to 10\.88\.0\.0\/24, and mn1 does not/, {
    comparison: comparison({ servesTime: { '10.88.0.0/24': false } }),
  }),
  warning('nodes-users', /^user:installer conflicts: user installer exists only on mn1/, {
    comparison: withOwnAccount(),
  }),
  warning('nodes-jobs', /^only mn1 has prune\.timer/, {
    comparison: comparison({
      jobs: [{ file: 'prune.timer', place: 'prune.timer', id: 'a', digest: 'b', isForXcat: true }],
    }),
  }),
  warning('nodes-own-copy', /^written to the local copy on mn1: \/install\/a\.rpm/, {
    comparison: comparison({ ownCopy: { files: ['/install/a.rpm'], count: 1, isSearched: true } }),
  }),
  {
    ...warning('nodes-other-files', /^files only on mn2: \/etc\/motd/, { comparison: comparison({}, { other: {} }) }),
    state: 'ok',
  },
  ...(['absent', 'no-nft'] as const).map((state) =>
    warning('vip-ssh', /ssh to 10\.88\.0\.100 gets its own host key/, { ssh: { known: { state } } }),
  ),
  warning('vip-ssh', /rule is gone/, { ssh: { known: { state: 'stopped', addresses: ['10.88.0.100'] } } }),
  warning('vip-ssh', /ssh to 10\.88\.0\.100/, { ssh: { known: { state: 'serving', addresses: ['10.88.0.99'] } } }),
];
