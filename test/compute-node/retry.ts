import { setTimeout as sleep } from 'node:timers/promises';

// How long each part of a booting node waits, and when it gives up. All times are in ms.

/** iPXE doubles a timeout after each attempt, and gives up when it would exceed ten seconds (src/net/retry.c). */
function ipxeTimeouts(first: number): number[] {
  return first > 10_000 ? [] : [first, ...ipxeTimeouts(2 * first)];
}

/** A DHCPDISCOVER is sent after 0, 1, 3 and 7 s (iPXE's src/config/dhcp.h). */
export const ipxeDiscover = ipxeTimeouts(1000);
/** A DHCPREQUEST, a tftp packet or a TCP SYN is sent six times within 7.75 s. */
export const ipxePacket = ipxeTimeouts(250);
/** After this much silence iPXE probes a TCP connection (src/include/ipxe/tcp.h). */
export const ipxeKeepAlive = 15_000;

/** dhclient in the initrd: a minute, with the mean of its random pauses. */
export const dhclient = [10_000, 15_000, 15_000, 20_000];
/** curl's default. */
export const curlKeepAlive = 60_000;
/** xCAT's xcatroot repeats a failed download of the root image without end. */
export const imageRetry = { attempts: Number.POSITIVE_INFINITY, pause: 27_000 };
/** xCAT's updateflag.awk. */
export const reportRetry = { attempts: 11, pause: 10_000 };

/** Repeats a task that throws, as xCAT's scripts do. Throws its last error. */
export async function repeat<Result>(
  { attempts, pause }: { readonly attempts: number; readonly pause: number },
  signal: AbortSignal,
  task: () => Promise<Result>,
): Promise<Result> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await task();
    } catch (error) {
      if (attempt === attempts) throw error;
      await sleep(pause, undefined, { signal }).catch(() => Promise.reject(error));
    }
  }
}

/** Sends a packet once per timeout until `listen` reports an answer. `listen` returns a function that ends the listening. */
export async function exchange<Answer>(
  timeouts: readonly number[],
  send: () => void,
  listen: (answered: (answer: Answer) => void) => () => void,
): Promise<Answer | undefined> {
  for (const timeout of timeouts) {
    const answer = await new Promise<Answer | undefined>((resolve) => {
      const settle = (value?: Answer) => {
        clearTimeout(timer);
        stopListening();
        resolve(value);
      };
      const timer = setTimeout(settle, timeout);
      const stopListening = listen(settle);
      send();
    });
    if (answer !== undefined) return answer;
  }
  return undefined;
}
