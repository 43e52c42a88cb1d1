import type { FailedBackup } from '../../../cluster/last-backup';
import type { FencingEvent } from '../../../cluster/state/status';
import type { Finding } from '../../../findings/finding';
import type { ServiceState } from '../../../inspection/facts/service-states';
import type { DegradedReport } from '../../../inspection/rules/group-state';
import type { ReplicationReport } from '../../../inspection/rules/replication';
import type { Readiness } from '../../../readiness/verdict';
import type { OwnerRecord } from '../../../resources/shared-data/owner';
import type { LastBackup } from '../../../xcat/records/last-backup';
import type { LastMove } from './last-move';

/** `running`: all resources are started on one node. `partly`: some are. `unknown`: no cluster answers, or their node has left it. */
export type GroupState = 'running' | 'partly' | 'stopped' | 'unregistered' | 'unknown';

/** Something that blocks the cluster, and what to do about it. */
export interface Note extends Pick<Finding, 'evidence' | 'identity' | 'remedy'> {
  /** It says what to do about a group that is not registered. */
  readonly explainsAbsence?: boolean;
}

/** A resource of the management node. */
export interface MemberReport {
  readonly id: string;
  /** Pacemaker's word for its state, such as Started. Unknown if it was unmanaged when its node left, and Absent if it was deleted. */
  readonly role: string;
  readonly node: string | undefined;
  /** Unix time at which it finished starting on that node. Undefined if a reload hides the start. */
  readonly since: number | undefined;
  readonly managed: boolean;
}

/** The resource of one of the site's own units. */
export interface UnitReport extends Pick<MemberReport, 'id' | 'role' | 'node'> {
  /** The name of the systemd unit. */
  readonly unit: string;
  /** Whether its failures move the management node. */
  readonly critical: boolean;
}

/** Compute nodes that the last outage may have left stuck. The lists are undefined if xCAT cannot tell. */
interface StuckBootReport {
  /** The nodes that probably need a reset. */
  readonly toReset: readonly string[] | undefined;
  /** The nodes that may still be working. */
  readonly toInspect: readonly string[] | undefined;
  readonly findings: readonly Finding[];
}

/** Everything that `status` shows. The names of the fields are the published keys of its JSON. */
export interface StatusReport {
  /** This node's name in the cluster. */
  readonly thisNode: string | undefined;
  readonly state: GroupState;
  /** Why the state is unknown, if it is. */
  readonly clusterProblem: string | undefined;
  /** The node on which all resources are started. */
  readonly activeNode: string | undefined;
  /** Unix time at which the first resource was started on the active node. `members` shows later restarts. */
  readonly since: number | undefined;
  /** The virtual IP address. */
  readonly address: string | undefined;
  /** The management node's host name. */
  readonly hostname: string | undefined;
  /** The cluster's nodes, each with its state in words. */
  readonly nodes: readonly { readonly name: string; readonly state: string }[];
  /** Whether each passive node can take over. */
  readonly readiness: readonly Readiness[];
  /** Whether the management node runs, and a passive node is ready. */
  readonly canFailOver: boolean;
  /** The resources of the management node, in start order. */
  readonly members: readonly MemberReport[];
  readonly units: readonly UnitReport[];
  /** This node's services, if it is the active node. */
  readonly services: readonly ServiceState[];
  /** The shared directory. */
  readonly directory: string | undefined;
  /** Which node holds the data, or has last released it. */
  readonly owner: Pick<OwnerRecord, 'node' | 'state'> | undefined;
  /** Pacemaker mounts the directory on the active node only, so this one sees neither the data nor its owner. */
  readonly mountedElsewhere: boolean;
  /** The DRBD resources below the group. */
  readonly replication: readonly ReplicationReport[];
  /** Why the shared directory cannot be read, if it cannot. */
  readonly storageProblem: string | undefined;
  /** How the group came to its node. Undefined if it is stopped or leaving. */
  readonly lastMove: LastMove | undefined;
  /** These are no fault of the management node, and leave the exit code alone. */
  readonly stuckBoots: StuckBootReport | undefined;
  /** The newest good backup, on either node. */
  readonly lastBackup: LastBackup | undefined;
  /** Set if the last run of the backup has failed. */
  readonly failedBackup: FailedBackup | undefined;
  /** Whether xcatha-retry.timer clears transient failures. `inactive`: it is not turned off, but does not run here. */
  readonly retry: 'on' | 'off' | 'inactive' | undefined;
  /** The cluster's fencing history, newest first. */
  readonly fencing: readonly FencingEvent[];
  /** Resources that run and report that they are degraded. */
  readonly degraded: readonly DegradedReport[];
  /** Actions that have failed since the last cleanup. */
  readonly failures: readonly string[];
  /** What blocks the cluster, such as an agent that is retrying or an administrator's setting. */
  readonly notes: readonly Note[];
}

/** Exit code: 0 the management node runs, 1 it runs with problems, 2 it does not run, or that is unknown. */
export function statusCode(report: StatusReport): 0 | 1 | 2 {
  const { state, degraded, failures, notes, services, storageProblem, readiness } = report;
  if (state !== 'running') return 2;
  const isDegraded = services.some(({ problem }) => problem !== undefined) || storageProblem !== undefined;
  const isUnready = readiness.some(({ reasons }) => reasons.length > 0);
  return degraded.length + failures.length + notes.length > 0 || isDegraded || isUnready || report.failedBackup ? 1 : 0;
}
