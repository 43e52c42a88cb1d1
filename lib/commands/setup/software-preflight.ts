import { isProblem, type Message } from '../../findings/finding';
import {
  databaseTool,
  dbiDriver,
  moduleFacts,
  requiredTools,
  rsync,
  tar,
  toolFacts,
} from '../../inspection/facts/tools';
import { toolFinding } from '../../inspection/rules/host';
import type { Deadline } from '../../ocf/deadline';
import type { SetupOptions } from '../../options';
import { provisionerFor } from '../../resources/database/provisioners';
import type { DatabaseLocation } from '../../xcat/cfgloc';

/**
 * Returns what this node lacks for a set-up or restore: programs, the database server, and Perl's driver for it. `cfgloc` is that of the
 * data which this node is to use, if it can be read. @throws Error if Perl does not run.
 */
export async function softwareProblems(
  { database, ip, restore }: SetupOptions,
  cfgloc: DatabaseLocation | undefined,
  deadline: Deadline,
): Promise<Message[]> {
  const tools = [...requiredTools, rsync, ...(restore?.backup ? [tar] : [])];
  const installed = toolFacts();
  if (database !== 'sqlite') {
    const driver = dbiDriver(database, cfgloc?.word);
    tools.push(databaseTool(database), driver);
    // The tables will be migrated.
    if (cfgloc?.engine === 'sqlite' && !restore?.backup) tools.push(databaseTool('sqlite'));
    Object.assign(installed, await moduleFacts(driver, deadline));
  }
  return [...(provisionerFor(database)?.missing(ip) ?? []), ...[toolFinding(installed, tools, true)].filter(isProblem)];
}
