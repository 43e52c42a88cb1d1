import { Deadline } from '../ocf/deadline';

const minimumMs = 20_000;

/**
 * The deadline for work that had to wait for a request to xcatd. Call it when that request has ended. A slow xcatd can use up all of
 * `deadline`, and the next program would then be reported as failed without having had time to run.
 */
export function afterXcatd(deadline: Deadline): Deadline {
  return deadline.remaining() < minimumMs ? Deadline.in(minimumMs) : deadline;
}
