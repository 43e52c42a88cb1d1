import { randomUUID } from 'node:crypto';
import { statSync } from 'node:fs';
import { changeStamp } from '../../host/files/fingerprint';
import { run } from '../../host/programs/run';
import { selfCommand } from '../../host/programs/self';
import { sleep } from '../../ocf/deadline';
import { succeeds, tryCall } from '../../ocf/failure';
import { nodeAttributes, setAttribute } from '../../pacemaker/node-attributes';
import { loadCached } from '../cache';

// The timer takes minutes to notice that a synclist's source was edited. A move or a power cut may follow the edit at once.

export const watchPeriodMs = 1000;
/** The pauses are this many times as long as the work, so that thousands of sources, or one that always changes, cost little. */
const pauseFactor = { look: 200, listing: 4 };
const listingMs = 60_000;

/** On the active node, lists this host again whenever a source changes. The demand tells a move on another node to wait for that. */
export async function watchSources(stop: AbortSignal): Promise<void> {
  let listed = '';
  let nextListing = 0;
  for (let pauseMs = watchPeriodMs; await sleep(pauseMs, stop); ) {
    const began = performance.now();
    const paths = loadCached<string[]>('sources') ?? [];
    const stamps = paths.map((path) => tryCall(() => changeStamp(statSync(path)))).join();
    pauseMs = Math.max(watchPeriodMs, (performance.now() - began) * pauseFactor.look);
    if (stamps === listed || !(await import('./refresh.js')).isServing()) continue;
    listed = stamps;
    await succeeds(setAttribute(nodeAttributes.listingDemand, randomUUID().slice(0, 8)));
    if (!(await sleep(Math.max(0, nextListing - performance.now()), stop))) return;
    const [program = '', ...args] = selfCommand(['compare', '--now']);
    const listingBegan = performance.now();
    await succeeds(run(program, args, { input: '{}', timeoutMs: listingMs, stop }));
    nextListing = performance.now() + (performance.now() - listingBegan) * pauseFactor.listing;
  }
}
