import { retireCommand, staleSharesByNode } from '../../cluster/state/retired';
import {
  type Finding,
  itemList,
  listText,
  mergeFindings,
  ok,
  problem,
  shortListText,
  warning,
} from '../../findings/finding';
import { type Command, remedy } from '../../findings/remedy';
import { isBelow } from '../../host/files/paths';
import { shellWord } from '../../host/programs/shell-word';
import type { HostMentions } from '../../xcat/files/host-mentions';
import { missingAdvice, missingFileLines } from '../../xcat/files/missing';
import { baselinesDirectory } from '../../xcat/layout';
import type { Manifest } from '../../xcat/records/manifest';
import { type Check, check, takeoverCheck } from '../check';
import { type Fact, NotApplicable, valueIfKnown, valueOrSkip } from '../fact';
import { mergeUnsharedPaths, type UnsharedPath } from '../facts/unshared-paths';
import {
  clusterOrSkip,
  isMountedElsewhere,
  isNodeActive,
  settingsOrSkip,
  skipIfSetupUnfinished,
  skipWithoutTables,
  storageOrSkip,
  wasCopiedBackElsewhere,
} from '../preconditions';
import type { Facts } from '../queries';
import { abandonedMarkerFinding } from './image-markers';
import { lostStorageAdvice } from './removal';
import { type SharedLayout, sharePathProblem } from './shareable-paths';

export function killedProcessesText(processes: readonly string[]): string {
  return `a move may end ${shortListText(processes)}, to release the shared disk`;
}

/** Checks that the shared directory holds the right data set, and that it is attached on the active node only. */
export const dataChecks: readonly Check[] = [
  takeoverCheck('data-set', 'the shared directory holds the data set of this node, with all paths', (facts) => {
    const isRegistered = valueIfKnown(facts.cluster)?.situation.resources.length;
    if (facts.localSet === undefined && isMountedElsewhere(facts) && isRegistered) {
      skipIfSetupUnfinished(facts);
      return problem('this node belongs to no data set, and the group may run on it', 'run xcatha-setup here');
    }
    const { manifest } = storageOrSkip(facts);
    const { directory } = settingsOrSkip(facts);
    if (wasCopiedBackElsewhere(facts)) {
      return problem(
        `a removal has copied the data set of this node from ${directory} back to another node`,
        remedy`on this node too, run ${{ command: 'xcatha-setup remove' }}`,
      );
    }
    if (manifest) return mergeFindings(setFinding(facts, manifest), contentFinding(facts, manifest));
    skipIfSetupUnfinished(facts);
    return problem(`${directory} holds no data set (.xcatha/manifest.json)`, [
      'mount the shared storage there',
      lostStorageAdvice,
    ]);
  }),
  check(
    'data-attached',
    'the paths are attached to the shared directory on the management node, and are local on the passive node',
    (facts) => {
      const active = isNodeActive(facts);
      // A path that was never copied is reported by data-set.
      const copied = valueIfKnown(facts.storage)?.manifest?.paths;
      const paths = valueOrSkip(facts.paths).filter(
        ({ path, state }) => state === 'attached' || (copied?.includes(path) ?? true),
      );
      const wrong = paths.filter(({ state }) => (state === 'attached') !== active);
      if (wrong.length === 0) return ok(paths.map(({ path }) => path).join(', '));
      if (active) {
        const data = valueIfKnown(facts.cluster)?.situation.resources.find(({ id }) => id === 'xcat-shareddata');
        if (data?.role === 'Stopped') throw new NotApplicable('xcat-shareddata is stopped, see group-started');
        const where = { attached: '', foreign: 'leads elsewhere', detached: "is this node's own" };
        return problem(
          wrong.map(({ path, state }) => `${path} ${where[state]}`).join(', '),
          'the cluster repairs it by a restart of xcat-shareddata; find out what changed it, such as xcatconfig or the upgrade of a package',
        );
      }
      return problem(
        `still attached to the shared directory: ${wrong.map(({ path }) => path).join(', ')}`,
        remedy`left by a crash: run no xCAT command here until you have cleaned up: ${{ command: 'systemctl restart xcatha-tidy' }}`,
      );
    },
  ),
  check('data-newer', 'no newer content is left outside the shared data', (facts) => {
    settingsOrSkip(facts);
    const newer = valueOrSkip(facts.paths).flatMap((path) => path.newer);
    const uncollected = valueOrSkip(facts.paths).flatMap((path) => path.uncollected ?? []);
    return mergeFindings(
      ok('no directory NAME.xcatha-newer'),
      newer.length > 0 &&
        warning(
          `${newer.join(', ')}: replaced a link to the shared data, and is only on the local disk`,
          'copy what is needed to the management node, then remove it here',
        ),
      uncollected.length > 0 &&
        warning(
          `written on this node during the set-up, and not in the shared data: ${uncollected.join(', ')}`,
          `run xcatha-setup here while this node is active; to do without these files, delete ${baselinesDirectory}`,
        ),
    );
  }),
  check('data-retired', 'every host has the current data of the retired shares', (facts) => {
    const outdated = Object.entries(staleSharesByNode(clusterOrSkip(facts).cib)).map(([node, shares]) =>
      warning(`${node} still has its old content of ${listText(shares)}`, {
        host: node,
        command: retireCommand({ shares }),
      }),
    );
    return mergeFindings(ok('no host has outdated content'), ...outdated);
  }),
  check('data-mounts', 'nothing has been left mounted below the paths', (facts) => {
    settingsOrSkip(facts);
    const paths = valueOrSkip(facts.paths);
    const mounts = paths.flatMap((path) => path.mounts);
    if (mounts.length === 0) return ok('no mounts below them');
    const commands = paths.flatMap((path) => path.mountPoints).map(unmountCommand);
    return warning(
      `mounted on this node only: ${mounts.join(', ')}`,
      remedy`a stop of the management node unmounts what is in the shared data; by hand: ${commands}`,
    );
  }),
  takeoverCheck('data-covered', 'the shared data hides no mount of this node', (facts) => {
    settingsOrSkip(facts);
    const mounts = valueOrSkip(facts.coveredMounts);
    if (mounts.length === 0) return ok('none is covered');
    return warning(
      `while this node is active, the shared data hides what it has mounted at ${listText(mounts)}`,
      'copy the current content into the shared data; then unmount it on both nodes, and remove it from /etc/fstab or disable its mount unit',
    );
  }),
  check('data-holders', 'no container or overlay keeps the shared disk in use', (facts) => {
    settingsOrSkip(facts);
    const holders = valueOrSkip(facts.diskHolders);
    if (holders.length > 0) {
      return warning(
        killedProcessesText(holders),
        'end them first, or start them with slave mounts and without a bind of the shared data',
      );
    }
    const users = valueOrSkip(facts.diskUsers);
    if (users.length === 0) return ok('only the cluster uses it');
    return ok(
      killedProcessesText(users),
      'before a move, let jobs finish and leave the shared data; the cluster stops its own resources',
    );
  }),
  takeoverCheck('data-attachable', 'nothing keeps the paths from being attached here', (facts) => {
    settingsOrSkip(facts);
    const paths = valueOrSkip(facts.paths);
    const obstacles = paths.flatMap(({ obstacle }) => obstacle ?? []);
    if (obstacles.length === 0) return ok(paths.map(({ path }) => path).join(', '));
    return problem(obstacles.join('; '), 'the management node cannot start on this node until that is fixed');
  }),
  check('data-outside', "the paths in xCAT's tables and links in /install stay within the shared data", (facts) => {
    skipWithoutTables(facts);
    return unsharedPathsFinding(valueOrSkip(facts.outside), settingsOrSkip(facts)) ?? ok('nothing leads elsewhere');
  }),
  check('data-missing', 'the files that images, tables and boot files name exist', (facts) => {
    skipWithoutTables(facts);
    const lines = missingFileLines(valueOrSkip(facts.missingFiles));
    return mergeFindings(
      lines.length === 0 ? ok('none is missing') : warning(lines.join('; '), missingAdvice),
      ...valueOrSkip(facts.unfinishedImages).map(({ name, path }) =>
        warning(
          `nodes cannot boot the image ${name}, because packimage has not finished ${path}`,
          remedy`unless it is still running, repeat it: ${{ command: `packimage ${shellWord(name)}` }}`,
        ),
      ),
      ...valueOrSkip(facts.abandonedMarkers).map(abandonedMarkerFinding),
    );
  }),
];

/** What the first node's xCAT uses outside the standard paths. */
export interface UnsharedFacts {
  readonly outside: Fact<readonly UnsharedPath[]>;
  readonly hostFiles: Fact<readonly UnsharedPath[]>;
  readonly webFiles: Fact<readonly string[]>;
  readonly mentions: Fact<HostMentions>;
}

/** For the set-up of the first node: reports the files that it does not share or does not correct. */
export function unsharedFindings(unshared: UnsharedFacts, shared: SharedLayout): Finding[] {
  return [
    ...xcatFileFindings(unshared, shared),
    ...webFindings(unshared.webFiles, shared),
    // The warning about unreadable tables covers this search.
    ...('why' in unshared.outside ? [] : mentionFindings(unshared.mentions)),
  ];
}

function webFindings(webFiles: UnsharedFacts['webFiles'], { shares }: SharedLayout): Finding[] {
  const stays = "the web server's configuration stays on this host";
  if ('why' in webFiles)
    return [warning(`${stays}, and cannot be listed: ${webFiles.why}`, 'copy your own files to the other node')];
  const files = webFiles.known.filter((path) => !isBelow(path, shares));
  if (files.length === 0) return [];
  const remedy = 'copy them to the other node, and enable the same modules there';
  return [warning(`${stays}, with these added or edited files: ${listText(files)}`, remedy)];
}

function mentionFindings(mentions: UnsharedFacts['mentions']): Finding[] {
  const byHand = "search them for this host's address with grep -rlwF";
  if ('why' in mentions) return [warning(`your scripts and templates were not searched: ${mentions.why}`, byHand)];
  const { files, unsearched } = mentions.known;
  return [
    files.length > 0 &&
      warning(
        itemList('these files name a single host, and are not corrected', files),
        'where they mean the management node, enter the virtual address, on the active node after the set-up',
      ),
    unsearched.length > 0 && warning(`there was no time to search all of ${shortListText(unsearched)}`, byHand),
  ].flatMap((finding) => finding || []);
}

function xcatFileFindings({ outside, hostFiles }: UnsharedFacts, shared: SharedLayout): Finding[] {
  const later = 'afterwards, run xcatha-setup check on the active node';
  if ('why' in outside) {
    const what = "directories that xCAT's tables name, such as site.tftpdir, are not shared by this run";
    return [warning(`${what}: ${outside.why}`, later)];
  }
  const stays = (path: string) => !isBelow(path, shared.shares);
  const places = mergeUnsharedPaths(outside.known, valueIfKnown(hostFiles) ?? []).filter(({ path }) => stays(path));
  return [
    unsharedPathsFinding(places, shared),
    'why' in hostFiles && warning(`other files that xCAT needs may stay on this host: ${hostFiles.why}`, later),
  ].flatMap((finding) => finding || []);
}

/** Warns about paths outside the shared data. It is only a reminder if all are on network storage or mounted by the cluster. */
export function unsharedPathsFinding(
  places: readonly UnsharedPath[],
  settings: Omit<SharedLayout, 'shares'>,
): Finding | undefined {
  if (places.length === 0) return undefined;
  const local = places.filter(({ isRemote }) => !isRemote);
  // A question mark may stand for text outside ASCII, which xcatd does not pass on.
  const described = ({ namedBy, path, found }: UnsharedPath) =>
    `${namedBy} leads to ${path}${found === 'absent' && !path.includes('?') ? ', which does not exist on this node' : ''}`;
  const evidence = `not in the shared data: ${(local.length > 0 ? local : places).map(described).join('; ')}`;
  if (local.length === 0) return ok(evidence, 'mount the same storage there on the other node');
  const shareable = local.filter(
    ({ path, found }) => found === 'data' && !sharePathProblem(path, { ...settings, shares: [] }),
  );
  const bySetup = `run xcatha-setup again on the active node, which shares ${listText(shareable.map(({ path }) => path))}`;
  const byHand =
    'move the content into /install and correct the setting or link, or share its directory with xcatha-setup --share';
  if (shareable.length === 0) return warning(evidence, byHand);
  return warning(evidence, shareable.length === local.length ? bySetup : `${bySetup}; for the others, ${byHand}`);
}

/** Whether this node belongs to the data set on the shared directory. */
function setFinding(facts: Facts, { set }: Manifest): Finding {
  const found = `${settingsOrSkip(facts).directory} holds data set ${set}`;
  if (facts.localSet === set) return ok(set);
  if (facts.localSet !== undefined) {
    return problem(
      `${found}, this node was set up for ${facts.localSet}`,
      remedy`mount the right storage; if the data was replaced on purpose, run here: ${{ command: 'xcatha-setup remove' }}; then run the set-up`,
    );
  }
  if (!valueIfKnown(facts.cluster)?.situation.resources.length)
    return warning(`${found}, this node belongs to none`, 'run xcatha-setup here');
  return problem(
    `${found}, this node belongs to none, and the group may run on it`,
    'run xcatha-setup here: its disk may have been replaced',
  );
}

/** Whether the data set has the group's database engine and all paths that the group attaches. */
function contentFinding(facts: Facts, manifest: Manifest): Finding {
  const { attachments, database } = settingsOrSkip(facts);
  if (manifest.database !== database) {
    return problem(`it is a ${manifest.database} set, the group says ${database}`, 'correct the parameter database');
  }
  const missing = attachments.filter(({ path }) => !manifest.paths.includes(path)).map(({ path }) => path);
  if (missing.length === 0) return ok(manifest.paths.join(', '));
  const command = `xcatha-setup ${missing.map((path) => `--share ${shellWord(path)}`).join(' ')}`;
  const advice = remedy`on the active node, run ${{ command }}; or correct the parameter links or shares`;
  return problem(`not in the set: ${missing.join(', ')}`, advice);
}

/** The mount is made private first, or unmounting a bind of /dev would unmount the host's own /dev/pts. Its copy may be gone already. */
function unmountCommand(mountPoint: string): Command {
  const path = shellWord(mountPoint);
  return { command: `if mountpoint -q ${path}; then mount --make-rprivate ${path} && umount --recursive ${path}; fi` };
}
