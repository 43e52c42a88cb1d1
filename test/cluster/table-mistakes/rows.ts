// Mistakes in the tables that xcatha or the start of xcatd reads. After each, xcatd is restarted and the tables are restored.

export interface Mistake {
  /** A shell command, run while xcatd still works. */
  readonly command: string;
  /** What `status` must say after the restart of xcatd. A mistake without this must leave xCAT's commands working. */
  readonly report?: RegExp;
  /** The title of a process of xcatd that tries for some time before it gives up. */
  readonly loses?: string;
  /** The management node is moved before the restore. */
  readonly moves?: true;
  /** xCAT's commands fail, but nothing tells that from a deliberate setting. */
  readonly looksIntended?: true;
  /** Nothing shows that the table is at fault, so the cluster may try both nodes. */
  readonly failsOver?: true;
  /** The stand-in does not read this setting. */
  readonly needsRealXcat?: true;
}

type Outcome = Omit<Mistake, 'command'>;

const set = (key: string, value: string) => `chtab key=${key} site.value='${value}'`;
const replace = (table: string, ...rows: string[]) =>
  `{ tabdump ${table} | head -1; ${rows.map((row) => `echo '${row}'; `).join('')}} >/root/${table}.csv && tabrestore /root/${table}.csv`;

const noPort = { report: /\[site-invalid\] table site has no row xcatdport/ };

/** The keys that a new xCAT has: a typo, what is reported of it, and what is reported without a value. */
const usualKeys: Readonly<Record<string, readonly [typo: string, Outcome, unset: Outcome]>> = {
  master: ['10.88.0.10', { report: /site\.master is 10\.88\.0\.10,/ }, { report: /site\.master is not set/ }],
  domain: ['xl.tset', { report: /named .* xl\.tset/ }, {}],
  xcatdport: ['3oo1', { report: /site\.xcatdport is "3oo1"/ }, { report: /\[site-invalid\] .*xcatdport/ }],
  xcatiport: ['3oo2', { report: /site\.xcatiport is "3oo2"/ }, { report: /\[site-invalid\] .*xcatiport/ }],
  xcatconfdir: ['/etc/xact', { report: /site\.xcatconfdir is "\/etc\/xact"/ }, {}],
  installdir: ['/instal', {}, {}],
  tftpdir: ['/tftpbot', { report: /site\.tftpdir is \/tftpbot, but tftp/ }, {}],
};

/** The keys that a new xCAT lacks, so that deleting them is the state of every other row. */
const optionalKeys: Readonly<Record<string, readonly [typo: string, Outcome]>> = {
  xcatlport: ['3oo3', { report: /site\.xcatlport is "3oo3"/, loses: 'xcatd: Command log writer' }],
  xcatmaxconnections: ['sixty', {}],
  xcatmaxbatchconnections: ['fifty', {}],
  xcatsslversion: ['TLSv1.2', { report: /site\.xcatsslversion is "TLSv1\.2"/, needsRealXcat: true }],
  xcatsslciphers: ['HIHG', { report: /site\.xcatsslciphers is "HIHG"/, needsRealXcat: true }],
  xcattlspolicy: ['modren', {}],
  enableperf: ['ys', {}],
  httpport: ['800', { report: /http runs, but not on tcp port 800/ }],
  tftpflags: ['--secrue /tftpboot', { report: /site\.tftpflags is --secrue/ }],
  dhcpbackend: ['ics', {}],
  externaldns: ['no', {}],
  externaldhcpservers: ['no', {}],
  bindconf: ['/etc/bind/nmaed.conf', {}],
  binddir: ['/var/nmaed', {}],
  bindzones: ['/var/nmaed', {}],
  dnsinterfaces: ['eht0', {}],
  nodestatus: ['ys', {}],
  consoleservice: ['consrever', {}],
};

const otherTables = ['nodelist', 'networks', 'servicenode', 'noderes', 'hosts', 'mac', 'nodehm', 'passwd'];

const inPlace: Readonly<Record<string, Mistake>> = {
  'site-one-row': { command: replace('site', '"ntpservers","10.88.0.254",,'), ...noPort },
  'site-empty': { command: replace('site'), ...noPort },
  'policy-empty': { command: replace('policy'), report: /\[policy-denies\] no policy rule lets root/ },
  ...Object.fromEntries(otherTables.map((table) => [`${table}-empty`, { command: replace(table) }])),
  ...Object.fromEntries(
    Object.entries(usualKeys).flatMap(([key, [typo, mistyped, unset]]) => [
      [`${key}-deleted`, { command: `chtab -d key=${key} site`, ...unset }],
      [`${key}-blank`, { command: set(key, ''), ...unset }],
      [`${key}-typo`, { command: set(key, typo), ...mistyped }],
    ]),
  ),
  ...Object.fromEntries(
    Object.entries(optionalKeys).map(([key, [typo, mistyped]]) => [
      `${key}-typo`,
      { command: set(key, typo), ...mistyped },
    ]),
  ),
  'optional-blank': {
    command: Object.keys(optionalKeys)
      .map((key) => set(key, ''))
      .join(' && '),
  },
  'xcatdport-other': { command: set('xcatdport', '3010'), looksIntended: true },
  'xcatiport-same': { command: set('xcatiport', '3001'), report: /xcatiport and site\.xcatdport are both 3001/ },
  'xcatdport-taken': { command: set('xcatdport', '80'), report: /xcat-services/, failsOver: true },
};

/** A takeover starts the other services with the site settings too. What is reported afterwards may differ. */
const withMove: Readonly<Record<string, Outcome>> = {
  'site-one-row': noPort,
  'xcatiport-deleted': { report: /no row xcatiport/ },
  'master-deleted': { report: /site\.master is not set/ },
  'domain-deleted': {},
  'domain-typo': { report: /named .* xl\.tset/ },
  'tftpdir-typo': {},
  'tftpflags-typo': { report: /tftp/ },
  'binddir-typo': {},
};

export const mistakes: Readonly<Record<string, Mistake>> = {
  ...inPlace,
  ...Object.fromEntries(
    Object.entries(withMove).map(([name, outcome]) => [
      `${name}-move`,
      { command: inPlace[name].command, ...outcome, moves: true },
    ]),
  ),
};

/** The rows with these names, separated by commas, or else all that this xCAT can run. Throws for an unknown name. */
export function selectMistakes(names: string | undefined, isRealXcat: boolean): string[] {
  const all = Object.keys(mistakes);
  const unknown = names?.split(',').find((name) => !all.includes(name));
  if (unknown) throw new Error(`there is no row "${unknown}"; choose from ${all.join(', ')}`);
  return names ? names.split(',') : all.filter((name) => isRealXcat || !mistakes[name].needsRealXcat);
}
