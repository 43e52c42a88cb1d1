import { type Defect, noTool } from './edits';

export const hostDefects: readonly Defect[] = [
  {
    id: 'setup-finished',
    state: 'problem',
    evidence: /was interrupted/,
    look: () => ({ unfinished: { known: true } }),
  },
  { id: 'setup-finished', state: 'warning', evidence: /is running .*process 7/, look: () => ({ atWork: 7 }) },
  { id: 'setup-finished', state: 'problem', evidence: /a removal/, look: () => ({ removing: { known: true } }) },
  { id: 'agents-installed', state: 'problem', evidence: /xcat-db/, look: () => ({ missingAgents: ['xcat-db'] }) },
  { id: 'tools-installed', state: 'problem', evidence: /ip \(for the virtual address\)/, look: noTool('ip') },
  { id: 'tools-installed', state: 'warning', evidence: /arping/, look: noTool('arping') },
  { id: 'tools-installed', state: 'warning', evidence: /sqlite3/, look: noTool('sqlite3') },
  {
    id: 'time-service',
    state: 'warning',
    evidence: /no time service/,
    look: () => ({ time: { known: { service: undefined, synchronised: true } } }),
  },
  {
    id: 'time-synchronised',
    state: 'warning',
    evidence: /not synchronised/,
    look: () => ({ time: { known: { service: 'chrony', synchronised: false } } }),
  },
  {
    id: 'room-here',
    state: 'problem',
    evidence: /^\/run has 10.0 MiB free$/,
    look: () => ({ room: { known: [{ path: '/run', freeBytes: 10 * 2 ** 20 }] } }),
  },
  {
    id: 'room-here',
    state: 'warning',
    evidence: /^\/tmp has 0 B free$/,
    look: () => ({
      room: {
        known: [
          { path: '/run', freeBytes: 20 * 2 ** 20 },
          { path: '/tmp', freeBytes: 0 },
        ],
      },
    }),
  },
  {
    id: 'room-here',
    state: 'warning',
    evidence: /^\/var\/log has 3 free inodes$/,
    look: () => ({ room: { known: [{ path: '/var/log', freeBytes: 1e9, freeInodes: 3 }] } }),
  },
  {
    id: 'room-here',
    state: 'problem',
    evidence: /^mounted read-only: \/etc$/,
    look: () => ({ room: { known: [{ path: '/etc', freeBytes: 1e9, isReadOnly: true }] } }),
  },
  {
    id: 'distribution-known',
    state: 'warning',
    evidence: /gentoo/,
    look: () => ({ assumptions: 'gentoo is unknown' }),
  },
];
