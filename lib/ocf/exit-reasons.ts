import { ReturnCode } from './return-codes';

// Every exit reason, and what follows from it. docs/exit-reasons.md explains each one. An id keeps its meaning for ever.

interface ExitReason {
  /** The return code of an action that fails for this reason. */
  readonly code: ReturnCode;
  /** Neither a restart nor a failover would help, so a monitor returns 190 instead of `code`. */
  readonly onlyDegrades: boolean;
  /** The retry timer clears the failure. Otherwise it needs an administrator. */
  readonly isRetried: boolean;
  /** If a resource is degraded for this reason, xCAT could not start again, on any node. */
  readonly preventsStart?: true;
  /** The numbers in its message, such as a time or the host's load, differ with each run of a monitor. */
  readonly hasMeasurements?: true;
  /** For a service's problem: `shared data` is the same on every node, and `host or configuration` needs a look at the files. */
  readonly cause?: 'shared data' | 'host or configuration';
}

const transient: ExitReason = { code: ReturnCode.generic, onlyDegrades: false, isRetried: true };
const permanent: ExitReason = { ...transient, isRetried: false };
const degraded: ExitReason = { ...transient, onlyDegrades: true };
/** Only xcatha-setup and xcatha-failover fail for such a reason, so the cluster never sees it. */
const ofCommand = transient;

const table = {
  // All agents
  'bad-parameter': { ...permanent, code: ReturnCode.configured },
  'parameter-ignored': degraded,
  'node-stopping': transient,
  'predecessor-missing': transient,
  'not-root': { ...permanent, code: ReturnCode.permission },
  timeout: { ...degraded, hasMeasurements: true },
  unexpected: transient,
  'missing-program': { ...permanent, code: ReturnCode.installed },
  'command-failed': transient,
  'command-timeout': { ...degraded, hasMeasurements: true },

  // xcat-vip
  'vip-taken': transient,
  'vip-duplicate': { ...degraded, preventsStart: true },
  'vip-tentative': transient,
  'vip-elsewhere': transient,
  'vip-gone': { ...transient, code: ReturnCode.notRunning },
  'vip-add': transient,
  'vip-stays': transient,
  'nic-absent': { ...transient, code: ReturnCode.installed },
  'link-down': transient,
  'no-network': { ...transient, code: ReturnCode.arguments },
  'no-host-address': { ...permanent, code: ReturnCode.arguments },
  'no-hostname': { ...permanent, code: ReturnCode.arguments },
  hostname: transient,
  'names-drift': degraded,
  'resolver-foreign': degraded,

  // xcat-shareddata
  'storage-hung': transient,
  'storage-waits': { ...degraded, hasMeasurements: true },
  'storage-suspended': degraded,
  'storage-delayed': degraded,
  'storage-error': transient,
  'storage-full': transient,
  'storage-exhausted': degraded,
  'no-manifest': transient,
  'bad-manifest': permanent,
  'wrong-set': permanent,
  'bad-set-record': permanent,
  'wrong-database': permanent,
  'data-missing': permanent,
  owned: transient,
  'owner-lost': transient,
  'path-not-shared': degraded,
  'path-detached': transient,
  'path-replaced': transient,
  'path-foreign': permanent,
  'path-mounted': permanent,
  'path-fixed': permanent,
  'path-busy': transient,
  'disk-busy': transient,
  'second-mount': permanent,
  'older-data': permanent,
  'wrong-device': degraded,
  bind: transient,

  // xcat-db
  'bad-cfgloc': { ...permanent, preventsStart: true },
  'database-mismatch': { ...permanent, preventsStart: true },
  'sqlite-tables': permanent,
  'sqlite-damaged': permanent,
  'sqlite-locked': transient,
  'db-no-server': permanent,
  'db-no-data': permanent,
  'db-version': { ...permanent, code: ReturnCode.installed },
  'data-not-shared': permanent,
  'db-owner': permanent,
  'db-down': transient,
  'db-disk-full': transient,
  'db-not-on-vip': permanent,
  'db-hung': transient,
  'db-silent': transient,
  'db-waits': { ...degraded, hasMeasurements: true },
  'db-busy': { ...degraded, hasMeasurements: true },
  'db-locked': degraded,
  // After a start with this code Pacemaker moves nothing, and the retry timer tries again in place.
  'db-config': { ...degraded, code: ReturnCode.configured, preventsStart: true },
  'db-starting': { ...transient, hasMeasurements: true },
  'db-connections': { ...transient, hasMeasurements: true },
  'db-access': { ...transient, preventsStart: true },
  'db-tables': { ...permanent, preventsStart: true },
  'db-stays': transient,

  // xcat-services
  'data-not-attached': transient,
  'wrong-data': transient,
  'master-changed': degraded,
  'service-absent': { ...permanent, code: ReturnCode.installed },
  'service-missing': degraded,
  'services-failed': transient,
  'service-down': { ...transient, cause: 'host or configuration' },
  'service-hung': transient,
  'service-waits': { ...degraded, hasMeasurements: true },
  'service-degraded': degraded,
  'services-stay': transient,
  'unit-start': { ...transient, cause: 'host or configuration' },
  'unit-stop': transient,
  'port-taken': transient,
  'xcatd-child': transient,
  'xcatd-tftp': transient,
  'xcatd-hung': transient,
  'xcatd-busy': { ...degraded, hasMeasurements: true },
  'xcatd-elsewhere': degraded,
  'xcatd-waits': { ...degraded, hasMeasurements: true },
  'xcatd-denies': transient,
  'xcatd-certificates': permanent,
  'xcatd-silent': transient,
  'xcatd-stays': transient,
  'xcat-table': transient,
  'make-failed': transient,
  'luggage-lost': degraded,
  'root-key-unlisted': degraded,
  'config-invalid': degraded,
  'dhcp-host-address': degraded,
  'files-unreadable': degraded,
  'config-rejected': { ...degraded, cause: 'shared data' },
  'config-replaced': degraded,
  'host-data': degraded,
  'zone-rejected': { ...degraded, cause: 'shared data' },
  'policy-denies': { ...degraded, cause: 'shared data' },
  'site-invalid': { ...degraded, cause: 'shared data' },
  'certificate-missing': { ...degraded, cause: 'shared data' },
  'certificate-expired': { ...degraded, cause: 'shared data' },
  'fails-everywhere': { ...degraded, cause: 'shared data' },
  'site-changed': degraded,
  'service-stopped': degraded,
  'service-restarting': degraded,
  'service-unchecked': { ...degraded, hasMeasurements: true },
  'make-outdated': degraded,
  'not-visible': { ...transient, cause: 'host or configuration' },
  'dhcp-silent': transient,
  'dns-silent': { ...transient, cause: 'host or configuration' },
  'http-install': transient,
  'nfs-exports': transient,
  'nfs-stays': transient,

  // xcatha-setup
  'bad-option': { ...ofCommand, code: ReturnCode.arguments },
  locked: ofCommand,
  'copy-stays': ofCommand,
  'xcat-change': ofCommand,
  'db-provision': ofCommand,
  'xcat-dump': ofCommand,
  'cluster-down': ofCommand,
  'cluster-refused': ofCommand,
  'cluster-wait': ofCommand,
  'cib-invalid': ofCommand,
  'value-altered': ofCommand,
  'fence-unknown': ofCommand,
  'not-registered': ofCommand,
  'partly-registered': ofCommand,
  'id-taken': ofCommand,
  'group-running': ofCommand,
  'group-shared': ofCommand,
  'nodes-unnamed': ofCommand,
  'opt-in': ofCommand,
  'no-fencing': ofCommand,
  'after-unknown': ofCommand,
  'after-fencing': ofCommand,
  'after-below': ofCommand,
  'after-not-promotable': ofCommand,
  'bad-template': { ...ofCommand, code: ReturnCode.arguments },
  'no-templates': { ...ofCommand, code: ReturnCode.installed },
  'unreadable-xml': ofCommand,

  // xcatha-failover
  'not-set-up': ofCommand,
  'group-unmanaged': ofCommand,
  'group-stopped': ofCommand,
  'node-unfit': ofCommand,
  'no-room': ofCommand,
  'no-other-node': ofCommand,
  'target-incomplete': ofCommand,
  'requests-running': ofCommand,
  'requests-unknown': ofCommand,
  'synclists-differ': ofCommand,
  'templates-differ': ofCommand,
  'no-quorum': ofCommand,
  'move-under-way': ofCommand,
  'already-there': ofCommand,
  'not-mounted-here': ofCommand,
  'owner-held': ofCommand,
  'not-running': ofCommand,
  'standby-not-ready': ofCommand,
  'services-unknown': ofCommand,
  'failover-failed': ofCommand,
  'failover-interrupted': ofCommand,
  'constraint-stays': ofCommand,
  'agent-failed': ofCommand,
} satisfies Record<string, ExitReason>;

export type ReasonId = keyof typeof table;

export const exitReasons: Readonly<Record<ReasonId, ExitReason>> = table;

/** The id of an exit reason as Pacemaker records it, "[id] text". Undefined if only another release knows it. */
export function idOfReason(reason: string): ReasonId | undefined {
  const id = /^\[([a-z-]+)\]/.exec(reason)?.[1] ?? '';
  return isReasonId(id) ? id : undefined;
}

export function isReasonId(id: string): id is ReasonId {
  return Object.hasOwn(table, id);
}
