import { readLastBackup } from '../../../cluster/last-backup';
import { type ClusterLog, clusterLog, emptyLog } from '../../../cluster/state/log';
import type { Finding } from '../../../findings/finding';
import { actionWaitTexts } from '../../../host/action-waits';
import { isActive } from '../../../host/programs/units';
import {
  type Fact,
  fact,
  NotApplicable,
  once,
  type Results,
  runQueries,
  valueIfKnown,
  valueOrSkip,
} from '../../../inspection/fact';
import { savedOrLocalSite } from '../../../inspection/facts/local-xcat';
import { requireXcatd } from '../../../inspection/facts/xcat';
import { settingsOrSkip } from '../../../inspection/preconditions';
import { type FactQueries, factQueries } from '../../../inspection/queries';
import { selinuxFaults } from '../../../inspection/rules/selinux';
import { Deadline } from '../../../ocf/deadline';
import { tryCall } from '../../../ocf/failure';
import { verdictFactQueries } from '../../../readiness/check';
import { type AccountLag, readAccountLag } from '../../../readiness/comparison/account-lag';
import { ownWritesNotes } from '../../../readiness/comparison/passive-writes-finding';
import { readHeaders, reportKey } from '../../../readiness/comparison/report';
import { unsettledElsewhere, unsettledFindings } from '../../../readiness/comparison/unsettled-findings';
import type { Readiness } from '../../../readiness/verdict';
import { copiedFileTables } from '../../../resources/host-files/file-tables';
import { readReport } from '../../../resources/host-files/report';
import { currentRetryText } from '../../../resources/services/actions/with-retries';
import { updateProblem } from '../../../resources/services/packaged-files/schedule';
import { dataSetInUse } from '../../../xcat/attached-data';
import { unbootedNodes } from '../../../xcat/client';
import { type AbandonedMarker, abandonedMarkers } from '../../../xcat/files/image-markers';
import type { LastBackup } from '../../../xcat/records/last-backup';
import { imagesToPack } from '../../../xcat/records/unpacked-images';
import { type BackupDuty, backupDuty } from '../backups';
import { withFullExitReasons } from '../full-exit-reasons';
import { findStuckBoots, type StuckBoots } from '../stuck-boots';
import { type LastMove, publishedMoves } from './last-move';

/** The overall timeout for gathering the status. */
const statusMs = 45_000;
const backupRecordMs = 5000;
/** A busy or hung xcatd delays the status by no more than this. `check` waits longer. */
const nodelistMs = 8000;

/** The questions that `status` has in common with `check`. */
function commonQueries(site: FactQueries) {
  return {
    cluster: site.cluster,
    settings: site.registered,
    storage: site.storage,
    role: site.role,
    services: site.services,
    roleServices: site.roleServices,
    atWork: site.atWork,
    unfinished: site.unfinished,
    removing: site.removing,
    corosync: site.corosync,
    deadLinks: site.deadLinks,
    fenceTraits: site.fenceTraits,
    forecast: site.forecast,
    startForecast: site.startForecast,
    localSet: site.localSet,
  };
}

/** The facts from which the report is built. */
export interface StatusFacts extends Results<ReturnType<typeof commonQueries>> {
  /** The last verdicts of the passive nodes. */
  readonly readiness: readonly Readiness[];
  /** What an agent on this node is retrying. */
  readonly retrying: Fact<string | undefined>;
  /** What the starts and stops on this node are waiting for. */
  readonly actionWaits: Fact<readonly string[]>;
  /** Whether xcatha-retry.timer runs on this node. Undefined if systemd does not say. */
  readonly isRetryTimerActive: Fact<boolean | undefined>;
  /** What the nodes report of files that were written to their own copies. Undefined if the cluster does not answer. */
  readonly ownWrites: readonly Finding[] | undefined;
  /** Undefined if there was none, or its record cannot be read here. */
  readonly lastBackup: LastBackup | undefined;
  readonly backupDuty?: Fact<BackupDuty>;
  /** The files and accounts of the active node that are not the management node's. */
  readonly sources?: Fact<readonly Finding[]>;
  readonly accountLag?: Fact<AccountLag | undefined>;
  /** Why the shared files are older than the active node's packages. */
  readonly outdatedFiles?: Fact<Finding | undefined>;
  /** The images that have not been packed since a restore. Only a node that has the storage knows them. */
  readonly imagesToPack?: Fact<readonly string[]>;
  /** What an interrupted packimage has left. Only the active node knows. */
  readonly abandonedMarkers?: Fact<readonly AbandonedMarker[]>;
  /** What this host and the shared data lack for SELinux. */
  readonly selinuxFaults?: readonly Finding[];
  /** The cluster's log on this node. */
  readonly log: ClusterLog;
  /** How the group last came to each node, as that node has published it. */
  readonly moves: Map<string, LastMove> | undefined;
  /** The compute nodes whose boot the last outage may have cut off. */
  readonly stuckBoots: Fact<StuckBoots>;
}

/** Gathers the facts for the status, and changes nothing. Only `withBoots` sends a request to xcatd. Never throws. */
export async function statusFacts({ withBoots = false } = {}): Promise<StatusFacts> {
  const deadline = Deadline.in(statusMs);
  const site = factQueries(deadline);
  const { cluster, registered, storage } = site;
  const log = once(async () => {
    const here = valueIfKnown(await cluster());
    return here ? clusterLog(here.cib, new Date()) : emptyLog;
  });
  const facts = await runQueries({
    ...commonQueries(site),
    ...verdictFactQueries(site, deadline),
    retrying: fact(currentRetryText),
    actionWaits: fact(actionWaitTexts),
    isRetryTimerActive: fact(() => isActive('xcatha-retry.timer', deadline)),
    ownWrites: once(async () => {
      if (!valueIfKnown(await cluster())) return undefined;
      return readHeaders(tryCall(reportKey), deadline).then(ownWritesNotes, () => undefined);
    }),
    lastBackup: once(async () => {
      const directory = valueIfKnown(await storage())?.manifest && (await registered())?.directory;
      const set = await site.localSet();
      return readLastBackup(valueIfKnown(await cluster())?.cib, directory, Deadline.in(backupRecordMs), set);
    }),
    backupDuty: fact(backupDuty),
    sources: fact(async () => {
      if (dataSetInUse()) return unsettledFindings(readReport());
      return valueIfKnown(await cluster()) ? unsettledElsewhere(reportKey(), deadline) : [];
    }),
    accountLag: fact(async () => valueIfKnown(await cluster()) && readAccountLag(deadline)),
    outdatedFiles: fact(async () => updateProblem(valueIfKnown(await cluster())?.situation.activeNode, deadline)),
    imagesToPack: fact(async () => {
      const directory = valueIfKnown(await storage())?.manifest && (await registered())?.directory;
      return directory ? imagesToPack(directory, deadline.within(backupRecordMs)) : [];
    }),
    abandonedMarkers: fact(async () => {
      const directory = valueIfKnown(await storage())?.manifest && dataSetInUse()?.directory;
      return directory ? abandonedMarkers(copiedFileTables(), directory, deadline.within(backupRecordMs)) : [];
    }),
    selinuxFaults: once(async () => {
      const { selinuxMode, hostPolicy, sharedLabels } = site;
      return selinuxFaults(await runQueries({ selinuxMode, hostPolicy, sharedLabels }));
    }),
    log,
    moves: once(async () => valueIfKnown(await cluster()) && publishedMoves(deadline)),
    stuckBoots: fact(async () => {
      if (!withBoots) throw new NotApplicable('xCAT was not asked');
      return findStuckBoots(valueIfKnown(await cluster()), {
        log,
        async site() {
          // Start no second child on storage that hangs.
          valueOrSkip(await storage());
          return savedOrLocalSite(settingsOrSkip({ settings: await registered() }).directory, deadline);
        },
        nodelist() {
          requireXcatd();
          return unbootedNodes(deadline.within(nodelistMs));
        },
      });
    }),
  });
  return withFullExitReasons(facts, deadline);
}
