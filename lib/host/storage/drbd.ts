import type { Deadline } from '../../ocf/deadline';
import { listDir, readLocalFile } from '../files/local-file';
import { isSilent, runOk, runToEnd, silenceFailure } from '../programs/run';

// The state of DRBD in this node's kernel. `drbdsetup events2` prints it in the same words for DRBD 8.4 and 9, and needs no configuration.

/** A resource that is up on this node. Of several volumes, the worst one counts. */
export interface DrbdState {
  readonly name: string;
  /** Primary or Secondary. */
  readonly role: string;
  /** UpToDate, Consistent, Outdated, Inconsistent, Diskless, ... */
  readonly disk: string;
  /** Why I/O is frozen: fencing, no-data, quorum or user. Undefined if it is not. */
  readonly suspended: string | undefined;
  /** The N of each /dev/drbdN. */
  readonly minors: readonly number[];
  readonly peers: readonly DrbdPeer[];
}

/** Another node, as this one sees it. */
export interface DrbdPeer {
  /** Its host name. DRBD 8.4 has one peer, and does not name it. */
  readonly name: string | undefined;
  /** Connected, Connecting, StandAlone, ... */
  readonly connection: string;
  /** Primary, Secondary or Unknown. */
  readonly role: string;
  /** The same states as for the local disk, or DUnknown. */
  readonly disk: string;
  /** Established, Off, SyncSource, SyncTarget, Ahead, ... */
  readonly replication: string;
  /** During a resynchronisation in either direction, the percentage of the device that is in sync, rounded down. */
  readonly percent: number | undefined;
  /** Requests that it has not answered yet. */
  readonly pending: number;
  /** The KiB that were sent to it. */
  readonly sent: number;
}

/** The release of the loaded module, such as 8.4.11. Undefined if it is not loaded. */
export function drbdVersion(): string | undefined {
  return /^version: (\S+)/.exec(readLocalFile('/proc/drbd') ?? '')?.[1];
}

/** The release of the module, loaded or not. Undefined where the kernel has none. @throws Failure as runToEnd. */
export async function moduleVersion(deadline: Deadline): Promise<string | undefined> {
  const ask = () => runToEnd('modinfo', ['--field', 'version', 'drbd'], { deadline, timeoutMs: 15_000 });
  return drbdVersion() ?? /^\d\S*/.exec((await ask()).stdout)?.[0];
}

/** All resources that are up. @throws Failure as runForOutput. */
export async function drbdStates(deadline: Deadline): Promise<DrbdState[]> {
  // Without the kernel module no resource is up, and running drbdsetup would load it.
  if (drbdVersion() === undefined) return [];
  const answer = await runOk('drbdsetup', ['events2', '--now', '--statistics'], { deadline, timeoutMs: 15_000 });
  // A resource that is up has a block device.
  if (isSilent(answer) && listDir('/sys/block').some((name) => /^drbd\d/.test(name))) throw silenceFailure(answer);
  return parseDrbdStates(answer.stdout);
}

/** Undefined if the resource is down on this node. @throws Failure as runOk. */
export async function drbdState(name: string, deadline: Deadline): Promise<DrbdState | undefined> {
  return (await drbdStates(deadline)).find((state) => state.name === name);
}

/** Whether both copies are current, and each write reaches both. An online verification does not change that. */
export function isInSync({ disk }: DrbdState, peer: DrbdPeer): boolean {
  return disk === 'UpToDate' && peer.disk === 'UpToDate' && /^(Established|Verify[ST])$/.test(peer.replication);
}

/** One line of the output: the kind of object, and its KEY:VALUE words. */
type Line = Readonly<Record<string, string | undefined>>;

export function parseDrbdStates(text: string): DrbdState[] {
  const lines = text.split('\n').map((line): Line => {
    const pairs = [...line.matchAll(/ ([\w-]+):(\S+)/g)].map(([, key, value]) => [key, value]);
    return { ...Object.fromEntries(pairs), object: /^exists (\S+)/.exec(line)?.[1] };
  });
  return lines
    .filter(({ object }) => object === 'resource')
    .map(({ name = '', role = '', suspended }) => {
      const own = (kind: string): Line[] => lines.filter((line) => line.object === kind && line.name === name);
      const devices = own('device');
      return {
        name,
        role,
        disk: worstDisk(devices.map(({ disk }) => disk)) ?? 'Diskless',
        suspended: suspended === 'no' ? undefined : suspended,
        minors: devices.map(({ minor }) => Number(minor)),
        peers: own('connection').map((connection) => peerOf(connection, own('peer-device'), devices)),
      };
    });
}

function peerOf(connection: Line, peerDevices: readonly Line[], devices: readonly Line[]): DrbdPeer {
  const volumes = peerDevices.filter((line) => line['peer-node-id'] === connection['peer-node-id']);
  const states = volumes.map(({ replication = 'Off' }) => replication);
  const syncing = states.find((state) => /^(Sync|PausedSync)/.test(state));
  const sum = (lines: readonly Line[], key: string): number =>
    lines.reduce((total, line) => total + Number(line[key] ?? 0), 0);
  const size = sum(devices, 'size');
  return {
    name: connection['conn-name'] === 'peer' ? undefined : connection['conn-name'],
    connection: connection.connection ?? 'StandAlone',
    role: connection.role ?? 'Unknown',
    disk: worstDisk(volumes.map((line) => line['peer-disk'])) ?? 'DUnknown',
    replication: syncing ?? states.find((state) => state !== 'Established') ?? states[0] ?? 'Off',
    percent: syncing && size > 0 ? Math.floor(100 * (1 - sum(volumes, 'out-of-sync') / size)) : undefined,
    pending: sum(volumes, 'pending'),
    sent: sum(volumes, 'sent'),
  };
}

/** From bad to good. Any other state, such as Diskless or Failed, is worse. */
const usableDisks: readonly (string | undefined)[] = ['Inconsistent', 'Outdated', 'DUnknown', 'Consistent', 'UpToDate'];

function worstDisk(disks: readonly (string | undefined)[]): string | undefined {
  return disks.toSorted((one, other) => usableDisks.indexOf(one) - usableDisks.indexOf(other))[0];
}
