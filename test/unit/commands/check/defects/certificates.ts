import { type Defect, day } from './edits';

export const certificatesDefects: readonly Defect[] = [
  {
    id: 'certificates-there',
    state: 'problem',
    evidence: /client-cred/,
    look: ({ certificates }) => ({
      certificates: { known: ('known' in certificates ? certificates.known : []).slice(0, 2) },
    }),
  },
  { id: 'certificates-expiry', state: 'warning', evidence: /2026-12-10/, look: day('2026-12-10') },
  { id: 'certificates-expiry', state: 'problem', evidence: /expired.*2026-11-01/, look: day('2026-11-01') },
  {
    id: 'certificates-expiry',
    state: 'problem',
    evidence: /not valid: .* before 2030-01-01/,
    look: ({ certificates }) => ({
      certificates: { known: certificates.known.map((one) => ({ ...one, begins: new Date('2030-01-01') })) },
    }),
  },
  {
    id: 'certificates-there',
    state: 'problem',
    evidence: /client-cred/,
    look: ({ certificates }) => ({
      certificates: {
        known: ('known' in certificates ? certificates.known : []).map((one) => ({
          ...one,
          trusted: !one.file.includes('client'),
        })),
      },
    }),
  },
];
