import type { FileKind } from './files/table-files';

// xCAT's commands, and what xcatha does about each. xcatd's hooks see the request of the client, and not those that its plugin makes, so a
// command also has the properties of the commands that it runs. test/xcat-names gives the reason for each command that is not here.

/** `words` are a command's options without their values, and its other arguments that are plain words. */
type FilesUsed = (words: readonly string[]) => readonly FileKind[];

export interface XcatCommand {
  /** It writes files that the next active node needs, so it waits until they are flushed. Not for what a booting node asks. */
  readonly writesFiles?: true;
  /** It looks up the nodes' addresses in /etc/hosts, so it waits until that is up to date, also when a plugin runs it. */
  readonly readsHosts?: true;
  /** It logs in to the nodes, or hands out root's public key. It is refused on a host that has only its own key. */
  readonly needsKey?: true;
  /** Without the names in /etc/hosts, it reaches no node, or leaves the nodes out of what it writes. It is refused on such a host. */
  readonly needsNames?: true;
  /** The kinds of local files that it distributes or uses. It is refused while one of those is not the management node's. */
  readonly usesFiles?: FilesUsed;
  /** A move may cut it off. Any other command is taken to change something, including a site's own. */
  readonly isHarmless?: true;
  /** Its program opens the tables at once, and loads xCAT's client only when it sends a request. */
  readonly loadsClientLate?: true;
}

const distributed: readonly FileKind[] = ['source', 'synclist'];
const forImages: readonly FileKind[] = ['list', 'plain'];
const forInstalling: readonly FileKind[] = ['template', ...forImages];

const hasOption = (words: readonly string[], option: RegExp): boolean => words.some((word) => option.test(word));

/** These actions of nodeset write no installation file. */
const filesOfNodeset: FilesUsed = (words) =>
  hasOption(words, /^(boot|stat|offline|shell|shutdown|runcmd|runimage|--help|-h)$/) ? [] : forInstalling;

const filesOfUpdatenode: FilesUsed = (words) => {
  const syncs = hasOption(words, /^(-[a-zA-Z]*[Ff]|--sy|--sns)/);
  const installs = hasOption(words, /^(-[a-zA-Z]*S|--sw)/);
  // Without any action, it does all.
  const isAll = !syncs && !installs && !hasOption(words, /^(-[a-zA-Z]*[Pkghv]|--(sc|se|g|h|vers))/);
  return [...(syncs || isAll ? distributed : []), ...(installs || isAll ? (['list'] as const) : [])];
};

const filesOfXdcp: FilesUsed = (words) => (hasOption(words, /^(-[a-zA-Z]*F|--F)/) ? distributed : []);

const logsIn: XcatCommand = { needsKey: true, needsNames: true };
const writesNodeFiles: XcatCommand = { writesFiles: true, needsNames: true };

/** Each row has the names of commands, and their properties. */
const table: readonly (readonly [names: string, properties: XcatCommand])[] = [
  // Names and boot files.
  ['nodeset rinstall winstall', { ...writesNodeFiles, usesFiles: filesOfNodeset }],
  ['makedns makedhcp', { ...writesNodeFiles, readsHosts: true }],
  ['makeknownhosts', { needsNames: true }],
  ['mknb', { writesFiles: true, needsKey: true }],
  // Only a restored /etc/hosts is saved.
  ['makehosts', writesNodeFiles],
  // These run makehosts, makedns or makedhcp, and those of the second row also give nodeset an image.
  ['nodeaddunmged nodediscoverdef nodepurge noderefresh', writesNodeFiles],
  ['nodechmac nodechprofile nodeimport', { ...writesNodeFiles, usesFiles: () => forInstalling }],

  // Images. saveimgdata is the last request of a genimage whose client has built the image itself.
  ['copycds copytar imgimport rmimage rmosdistro saveimgdata setupiscsidev', { writesFiles: true }],
  ['addkit addkitcomp rmkit rmkitcomp', { writesFiles: true }],
  ['genimage', { writesFiles: true, usesFiles: () => forImages, loadsClientLate: true }],
  ['geninitrd', { writesFiles: true, usesFiles: () => ['plain'] }],
  ['packimage', { writesFiles: true, usesFiles: () => [...distributed, 'list'] }],
  ['liteimg', { writesFiles: true, usesFiles: () => distributed }],
  ['imgexport', { usesFiles: () => [...forInstalling, 'synclist'] }],

  // The ssh keys of zones.
  ['chzone mkzone rmzone', { writesFiles: true }],

  // Work on the nodes.
  ['xdsh', { ...logsIn, loadsClientLate: true }],
  ['xdcp', { ...logsIn, usesFiles: filesOfXdcp, loadsClientLate: true }],
  ['updatenode', { ...logsIn, usesFiles: filesOfUpdatenode }],
  ['imgcapture', { ...logsIn, writesFiles: true }],
  ['snmove', { ...logsIn, writesFiles: true, usesFiles: () => forInstalling }],

  // Queries of the tables, and of the nodes.
  ['gettab lsdef lstree lsxcatd nodels tabdump tabgrep', { isHarmless: true }],
  ['getAllEntries getAttribs getNodesAttribs', { isHarmless: true }],
  ['getTablesAllNodeAttribs getTablesAllRowAttribs getTablesNodesAttribs', { isHarmless: true }],
  ['lsslp lsvm monls monshow nodediscoverls nodediscoverstatus', { isHarmless: true }],
  ['nodestat nodestat_internal rinv rvitals', { isHarmless: true }],
  // Queries of the console programs.
  ['getbladecons getcons gethpbladecons getipmicons getopenbmccons getxencons', { isHarmless: true }],
  ['getfspcon gethmccon getmulcon getrvidparms', { isHarmless: true }],
  // Booting nodes, whose service node may pass a request on with its own certificate.
  ['getadapter getbmcconfig getcredentials getdestiny getpartition getpostscript', { isHarmless: true }],
  ['litefile litetree nextdestiny syncfiles', { isHarmless: true }],
];

export const xcatCommands: ReadonlyMap<string, XcatCommand> = new Map(
  table.flatMap(([names, properties]) => names.split(' ').map((name) => [name, properties] as const)),
);

/** The names of the commands that have one of these properties. */
export function commandsWith(...properties: (keyof XcatCommand)[]): string[] {
  return [...xcatCommands.keys()].filter((name) => properties.some((property) => xcatCommands.get(name)?.[property]));
}
