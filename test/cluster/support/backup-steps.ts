import type { Test } from 'tap';
import type { LabNode } from '../../lab';
import { commandsMatching } from '../../lab/command-lines';
import { waitUntil } from '../../lab/processes';
import { generousMs } from '../clients/client';
import { addDynamicRange, type Late, learnLate } from '../clients/last-minute-changes';
import { problemsOf } from './check-results';
import { guideBlocks } from './guide-commands';
import { Site, type SiteChoices } from './site';

// Backup and restore by the manual's commands.

export const backups = '/var/backups/xcat';
export const limit = { timeoutMs: 600_000 };
const tables = ['nodelist', 'hosts', 'mac', 'networks', 'noderes', 'passwd', 'policy', 'site'];

/** The commands below a heading of the guide. */
export function guideCommands(heading: string, page = 'emergencies.md'): string[] {
  return guideBlocks(page, heading).flat();
}

/** Adds --yes to a command that is written for a terminal, which a test's commands do not have. */
export function confirmed(line: string): string {
  return line.replace(/xcatha-setup (restore|retire|rollback|remove)\b/g, '$& --yes');
}

/** Runs a command line and confirms it; returns all that it printed, and throws unless it ended with 0. */
export function type(node: LabNode, line: string): Promise<string> {
  return node.run(['sh', '-c', `exec 2>&1; ${confirmed(line)}`], limit);
}

/** Runs the job that a site may have in place of the timer, as cron would. */
export async function runNightlyJob(node: LabNode) {
  const job = `/usr/sbin/xcatha-setup backup ${backups} --keep 14 >/dev/null`;
  const { code, stdout, stderr } = await node.exec(['env', '-i', 'PATH=/usr/bin:/bin', 'sh', '-c', job], limit);
  return { code, output: stdout + stderr };
}

/** In place of tar: it waits for as long as /run/hold exists. */
export const heldTar =
  '#!/bin/sh\ntouch /run/held\nwhile test -e /run/hold; do sleep 0.2; done\nexec /usr/bin/tar "$@"\n';

export async function backupStatus(node: LabNode) {
  const { lastBackup, failedBackup } = JSON.parse((await node.exec(['xcatha-setup', 'status', '--json'])).stdout);
  return { lastBackup, failedBackup };
}

/** Waits until the timer has made a backup on the active node by itself, and returns its path. @throws if a run fails. */
export async function awaitNightlyBackup(site: Site, active: LabNode): Promise<string> {
  await site.allowNightlyBackup();
  const log = () => type(active, 'journalctl --quiet --output=cat --identifier=xcatha-nightly-backup');
  await waitUntil(async () => /^backup (complete|failed)/m.test(await log()), 600_000, 'the timer has run');
  const [, path] = /^backup complete: (.*)/m.exec(await log()) ?? [];
  if (path === undefined) throw new Error(await log());
  return path;
}

/** A pair that is taken down when `t` ends, unless LAB_KEEP is set. */
export async function freshSite(t: Test, name: string, choices: SiteChoices = {}): Promise<Site> {
  const keep = Boolean(process.env.LAB_KEEP);
  const site = await Site.fresh(name, (line) => t.comment(line), { ...choices, keep });
  if (!keep) t.teardown(() => site.lab.down());
  return site;
}

export async function tablesOf(site: Site, node: LabNode): Promise<string[]> {
  const dumps = await site.xcat(node, 'sh', '-ec', 'for table; do tabdump "$table"; done', 'sh', ...tables);
  return dumps.split('\n').sort();
}

/** The site's data that a restore must bring back. */
export interface SiteData {
  readonly late: Late;
  readonly tables: readonly string[];
  /** Root's client certificate, as an administrator's workstation has it. */
  readonly credential: string;
  readonly sshKey: string;
}

/** Creates data that exists only on the shared storage. */
export async function createSiteData(site: Site, active: LabNode): Promise<SiteData> {
  await addDynamicRange(site, active);
  const late = await learnLate(site, active);
  await site.xcat(active, 'chtab', 'key=system', 'passwd.username=root', 'passwd.password=it\'s "quoted", too');
  await active.writeFile('/install/postscripts/site-script', '#!/bin/sh\n', 0o755);
  return {
    late,
    tables: await tablesOf(site, active),
    credential: await active.readFile('/root/.xcat/client-cred.pem'),
    sshKey: await active.readFile('/root/.ssh/id_rsa'),
  };
}

export async function assertRestored(t: Test, site: Site, active: LabNode, before: SiteData): Promise<void> {
  t.same(await tablesOf(site, active), before.tables, 'the tables are equal');
  t.match(await site.xcat(active, 'lsxcatd', '-d'), `dbengine=${site.engine.word}`);
  await site.client.xcatAnswers(generousMs);
  t.ok(await site.client.command(['tabdump', 'site'], before.credential), 'xcatd accepts the old certificate');
  t.equal(await active.readFile('/root/.ssh/id_rsa'), before.sshKey, 'root has the old ssh key');
  await site.letsRootIn(t, active);
  t.equal(await active.run(['stat', '-c', '%a', '/install/postscripts/site-script']), '755\n');
  await before.late.isKnown(t, active, site);
  t.same(await problemsOf(active), [], 'check finds no problem');
}

/** Deletes everything on the shared storage, under the running management node. */
export async function loseStorage(site: Site, node: LabNode): Promise<void> {
  // A daemon may create a file while its directory is being deleted.
  await node.run(['sh', '-c', 'rm -rf "$1" || rm -rf "$1" || rm -rf "$1"', 'sh', site.directory]);
}

/** Starts a restore, and kills it as soon as a step has begun. */
export async function killRestore(node: LabNode, step: string, options = ''): Promise<void> {
  const begun = `sed '/"past"/q' /var/lib/xcatha/journal.json 2>&1 | grep -q '"step": "${step}"'`;
  const restore = `xcatha-setup restore ${backups} ${options}`;
  await type(node, `${restore} & while kill -0 $! && ! ${begun}; do sleep 0.05; done; kill -9 $!`);
}

/** Follows the guide for destroyed storage. `beforeRestore` runs just before the last command. */
export async function restoreInPlace(node: LabNode, beforeRestore = async () => {}): Promise<string> {
  const commands = guideCommands('Destroyed storage', 'restoring.md');
  for (const command of commands.slice(0, -1)) await type(node, command);
  await beforeRestore();
  return type(node, commands.at(-1) ?? '');
}

/** The command with which a restore ends, and which returns to the data that it has set aside. */
export function returnCommand(output: string): string {
  const [command] = commandsMatching(output, /xcatha-setup restore .*before-restore/s);
  if (command === undefined) throw new Error(`no command returns to the old data: ${output}`);
  return command;
}

/** Waits as the guide says after a stop of the group. */
export async function waitStopped(node: LabNode): Promise<void> {
  const locate = () =>
    type(node, 'crm_resource --resource g-xcat --locate; crm_resource --resource xcat-network --locate');
  await waitUntil(async () => !/running on/.test(await locate()), 300_000, 'the group has stopped');
}

/** The steps of a plan, without the details below each. */
export function stepsOf(plan: string): string[] {
  return plan.match(/^ ?\d+\/\d+ .*/gm) ?? [];
}
