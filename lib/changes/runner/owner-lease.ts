import { Deadline, waitUntil } from '../../ocf/deadline';
import { errorText, Failure } from '../../ocf/failure';
import type { Log } from '../../ocf/log';
import { takeOwnership } from '../../resources/shared-data/claim';
import {
  nodeOwnerId,
  type OwnerId,
  releaseOwnership,
  renewOwnership,
  requireOwnership,
} from '../../resources/shared-data/owner';

const renewEveryMs = 3000;
const ownerTimeoutMs = 30_000;
/** How long storage that is busy with a copy may take to accept a heartbeat again. */
const recoveryMs = 120_000;
/**
 * Nothing serializes set-ups, so two that begin together may both find no owner and both write the record. After this delay the later write
 * has replaced the earlier one, and both read the same owner.
 */
const settleMs = 2000;

/**
 * This node's lease on the shared directory while the set-up writes there. It uses the agent's owner record, so that neither another set-up
 * nor a management node can start on an incomplete copy. It is renewed in the background.
 */
export class OwnerLease {
  private timer: NodeJS.Timeout | undefined;
  /** Why the last renewal failed. */
  private failure: unknown;
  private renewal: Promise<void> | undefined;
  private readonly me: OwnerId;

  constructor(
    private readonly directory: string,
    node: string,
    private readonly log: Log,
  ) {
    this.me = { ...nodeOwnerId(node), bySetup: true };
  }

  /** Acquires the lease, unless it is already held. @throws Failure `owned`, `storage-*`. */
  async take(): Promise<void> {
    if (this.timer) return this.require();
    const deadline = Deadline.in(ownerTimeoutMs + 15_000);
    await takeOwnership(this.directory, this.me, ownerTimeoutMs, deadline, this.log);
    await deadline.sleep(settleMs);
    await requireOwnership(this.directory, this.me, deadline).catch((error: unknown) => {
      if (!isLoss(error)) throw error;
      const why = 'a set-up on another node started at the same time and took the shared directory first';
      throw new Failure('owned', `${why}: ${error.message}`);
    });
    this.failure = undefined;
    this.timer = setInterval(() => this.renew(), renewEveryMs);
  }

  /** Checks that the lease is still held. After a missed heartbeat the owner record decides. @throws Failure `owner-lost`, `storage-*`. */
  async require(): Promise<void> {
    await this.renewal;
    const isDecided = () => this.failure === undefined || isLoss(this.failure);
    await waitUntil(() => isDecided() || this.renew().then(isDecided), Deadline.in(recoveryMs), renewEveryMs);
    if (this.failure !== undefined) throw this.failure;
  }

  /** Releases the directory. @throws Failure `storage-*`. */
  async release(): Promise<void> {
    await this.pause();
    await releaseOwnership(this.directory, this.me, Deadline.in(15_000));
  }

  /** Stops renewing the lease without releasing it, so that a later run can resume. */
  async pause(): Promise<void> {
    clearInterval(this.timer);
    this.timer = undefined;
    await this.renewal;
  }

  /** The copy may slow the storage so much that a renewal outlasts the interval. */
  private renew(): Promise<void> {
    this.renewal ??= this.writeHeartbeat().finally(() => {
      this.renewal = undefined;
    });
    return this.renewal;
  }

  private async writeHeartbeat(): Promise<void> {
    if (isLoss(this.failure)) return;
    try {
      const deadline = Deadline.in(20_000);
      await renewOwnership(this.directory, this.me, deadline);
      await requireOwnership(this.directory, this.me, deadline);
      this.failure = undefined;
    } catch (error) {
      this.failure = error;
      this.log.warning(`no heartbeat was written: ${errorText(error)}`);
    }
  }
}

function isLoss(error: unknown): error is Failure {
  return error instanceof Failure && error.id === 'owner-lost';
}
