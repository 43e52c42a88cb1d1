import { pause } from '../system/pause';
import type { Context } from './command';
import { expandNoderange, InvalidNoderange } from './noderange';

/** How long the real command waits for a silent BMC, over five attempts with growing timeouts (ms). */
const BMC_LIMIT = 13_700;

/** `rpower noderange stat`, and the BMC query with which a console starts. No BMC answers, so the request runs until its timeout. */
export async function askBmc({ args, database, output }: Context): Promise<void> {
  const range = args.find((arg) => !arg.startsWith('-')) ?? '';
  try {
    const nodes = await expandNoderange(database, range);
    await pause(BMC_LIMIT);
    for (const node of nodes) output.error(`${node}: timeout`);
  } catch (error) {
    if (!(error instanceof InvalidNoderange)) throw error;
    output.plainError(error.message);
  }
}
