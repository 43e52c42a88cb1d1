import { OwnerLease } from '../../../../lib/changes/runner/owner-lease';
import type { Reporter } from '../../../../lib/changes/runner/reporter';
import type { SetupContext } from '../../../../lib/changes/runner/step';
import { Journal } from '../../../../lib/journal/journal';
import type { Log } from '../../../../lib/ocf/log';
import type { SetupOptions } from '../../../../lib/options';
import type { NodeRecord } from '../../../../lib/xcat/records/node-record';

/** Sample set-up options. */
export const options: SetupOptions = {
  directory: '/shared',
  nic: 'eth0',
  ip: '10.88.0.100',
  database: 'sqlite',
  fencing: true,
};

/** The record of a node that was set up with these options. */
export const record: NodeRecord = {
  node: 'mn1',
  set: 'set-1',
  xcatVersion: '2.17.0',
  distribution: 'debian 12',
  directory: '/shared',
  ip: '10.88.0.100',
  prefix: 24,
  nic: 'eth0',
  hostname: 'xcatmn',
  database: 'sqlite',
  attach: 'symlink',
};

const silent: Log = { debug: () => {}, info: () => {}, warning: () => {}, error: () => {} };

/** A context for steps that only look at it; the journal goes to `journalPath`. */
export function sampleContext(journalPath: string, changes: Partial<SetupContext> = {}): SetupContext {
  return {
    options,
    mode: 'create',
    node: 'mn1',
    clusterNodes: ['mn1', 'mn2'],
    clusterAddresses: [],
    address: { nic: 'eth0', ip: '10.88.0.100', prefix: 24, label: 'eth0:0' },
    extraVips: [],
    ip: '10.88.0.100',
    hostname: 'xcatmn',
    directory: '/shared',
    database: 'sqlite',
    engine: 'sqlite',
    databasePassword: undefined,
    attach: 'symlink',
    attachments: [{ path: '/install', source: '/shared/install' }],
    shares: [],
    newShares: [],
    newNetmasks: [],
    units: [],
    after: undefined,
    filesystem: undefined,
    nodes: undefined,
    prefer: undefined,
    ping: undefined,
    set: 'set-1',
    manifest: undefined,
    origin: undefined,
    inventory: undefined,
    hasExternalDns: false,
    owner: undefined,
    records: [],
    isNew: true,
    departed: [],
    unlisted: [],
    fileSystem: 'ext4',
    ownFileSystem: undefined,
    registered: false,
    banned: [],
    warnings: [],
    activeOn: undefined,
    versions: { xcatVersion: '2.17.0', distribution: 'debian 12' },
    accounts: { users: {}, groups: {} },
    ownAddresses: [{ nic: 'eth0', ip: '10.88.0.1', prefix: 24 }],
    journal: Journal.begin({ options, mode: 'create', node: 'mn1', set: 'set-1' }, undefined, journalPath),
    hold: new OwnerLease('/shared', 'mn1', silent),
    ...changes,
  };
}

/** A reporter that records its calls. */
export function recordingReporter(): Reporter & { readonly said: string[] } {
  const said: string[] = [];
  return {
    said,
    begin: (number, total, title) => said.push(`begin ${number}/${total} ${title}`),
    progress: (text) => said.push(`progress ${text}`),
    end: (result, detail) => said.push(`end ${result} ${detail}`.trim()),
    undoing: (name) => said.push(`undoing ${name}`),
    say: (text) => said.push(`say ${text}`),
    warn: (text) => said.push(`warn ${text}`),
  };
}
