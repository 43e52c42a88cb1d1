import type { Defect } from './edits';

export const servicesDefects: readonly Defect[] = [
  {
    id: 'services-at-boot',
    state: 'problem',
    evidence: /xcatd/,
    look: () => ({ units: { known: [{ unit: 'xcatd', enabled: true, running: true }] } }),
  },
  {
    id: 'services-running',
    state: 'problem',
    evidence: /named/,
    on: 'passive',
    look: () => ({ units: { known: [{ unit: 'named', enabled: false, running: true }] } }),
  },
  {
    id: 'services-running',
    state: 'problem',
    evidence: /no process/,
    look: () => ({
      services: { known: [{ name: 'named', units: ['named'], problem: 'named: unit named has no process' }] },
    }),
  },
  {
    id: 'services-installed',
    state: 'problem',
    evidence: /package bind9? \(service named\)/,
    on: 'passive',
    look: () => {
      const named = [{ name: 'named', unit: 'named' }] as const;
      return { roleServices: { known: { running: named, missing: named } } };
    },
  },
  {
    id: 'exports-fsid',
    state: 'warning',
    evidence: /\/install/,
    look: ({ storage }) => ({
      exportsWithoutFsid: { known: ['/install'] },
      storage: 'known' in storage ? { known: { ...storage.known, type: 'gfs2' } } : storage,
    }),
  },
];
