import { type Test, test } from 'tap';
import type { LabNode } from '../../lab';
import { waitFor, waitUntil } from '../../lab/processes';
import { countedFailures, runMonitors } from '../ordinary-day/monitors';
import { confirmed, freshSite, limit } from '../support/backup-steps';
import type { EngineName } from '../support/databases';
import type { Site } from '../support/site';
import { statusOn } from '../support/status-text';
import { backUp, printedCommands } from '../support/table-steps';
import { changeDomain } from './new-domain';
import { type Mistake, mistakes, selectMistakes } from './rows';

const waitMs = 180_000;

function shell(node: LabNode, line: string) {
  return node.exec(['bash', '-c', `. /etc/profile.d/xcat.sh; exec 2>&1; ${line}`], limit);
}

/** Each start of a unit gives it a new id. */
function runsOf(node: LabNode, ...units: string[]): Promise<string> {
  return node.run(['systemctl', 'show', '--property=InvocationID', ...units]);
}

function serversOf({ names, engine }: Site): string[] {
  return [names.named, names.dhcpd, ...(engine.server ? [engine.server.unit] : [])];
}

async function tftpArguments(node: LabNode): Promise<string> {
  return (await node.exec(['pgrep', '--list-full', '--ignore-case', 'in.tftpd'])).stdout;
}

/** Runs the deep monitors, and waits for the save of the site settings that they start. Returns the failures that were counted. */
async function monitor(site: Site, node: LabNode): Promise<string[]> {
  // runMonitors changes the operations, and Pacemaker then forgets their earlier failures.
  const earlier = await countedFailures(node);
  await runMonitors(site, node);
  const state = ['systemctl', 'show', '--property=ActiveState,Job', 'xcatha-carry.service'];
  await waitUntil(async () => !/activating|Job=\d/.test(await node.run(state)), waitMs, 'the settings are saved');
  return [...earlier, ...(await countedFailures(node))];
}

/** Makes the backup that the rows restore, and returns its path. */
export async function prepareMistakes(site: Site): Promise<string> {
  const active = await site.waitActive();
  for (const program of ['makehosts', 'makedns']) await site.xcat(active, program, 'cn1');
  await site.xcat(active, 'chtab', 'node=retired-service-node', 'servicenode.disable=1');
  return backUp(active, '/shared/table-backups');
}

/** Neither node moves the group while the monitor reports a mistake with which the next xcatd would not work. */
async function refusesMoves(t: Test, site: Site, active: LabNode): Promise<void> {
  const passive = site.other(active);
  for (const [node, flag] of [
    [active, '--deactivate'],
    [passive, '--activate'],
    [passive, '--drill'],
  ] as const) {
    const refusal = { code: 2, stdout: /xcatd\s+would\s+not\s+work/ };
    t.match(await shell(node, `xcatha-failover ${flag}`), refusal, `${flag} is refused`);
  }
  t.equal((await shell(active, 'xcatha-failover --deactivate --force --dry-run')).code, 0, 'unless it is forced');
}

/** Returns the node that is active afterwards. */
async function restartXcatd(site: Site, first: LabNode, { loses, moves, failsOver }: Mistake): Promise<LabNode> {
  await shell(first, 'systemctl restart xcatd');
  if (loses)
    await waitUntil(async () => (await first.exec(['pgrep', '-f', loses])).code === 1, waitMs, `${loses} ends`);
  if (moves) return site.move(site.other(first).name);
  if (!failsOver) return first;

  const failedStarts = async () =>
    (await first.run(['crm_mon', '-1rf'])).match(/xcat-services: .*fail-count=(1000000|INFINITY)/g)?.length;
  await waitUntil(async () => (await failedStarts()) === 2, 2 * waitMs, 'xcatd has failed on both nodes');
  await first.run(['crm_resource', '--wait'], limit);
  return site.lab.node(await site.lab.cluster.waitActive('xcat-db'));
}

/** Restores with the command that `status` has printed, if any, and then runs what the restore prints about the cluster. */
async function restore(t: Test, active: LabNode, backup: string, status: string): Promise<void> {
  const [command = `xcatha-setup restore ${backup} --tables`] = printedCommands(status, /^xcatha-setup restore/);
  const { code, stdout } = await shell(active, confirmed(command));
  t.equal(code, 0, `${command.trim()} succeeds`, { stdout });
  for (const printed of printedCommands(stdout, /^crm /))
    t.equal((await shell(active, printed)).code, 0, printed.trim());
}

/** Makes one mistake of the table, and takes it back. */
export async function tryMistake(t: Test, site: Site, backup: string, name: string): Promise<void> {
  const mistake = mistakes[name];
  const { command, report, moves, failsOver, looksIntended } = mistake;
  const first = await site.waitActive();
  await first.run(['crm_resource', '--cleanup']);
  await first.run(['crm_resource', '--wait'], limit);
  const servers = await runsOf(first, ...serversOf(site));

  const made = await shell(first, command);
  t.equal(made.code, 0, `${command} ${made.stdout}`);
  const failures = await monitor(site, first);
  if (/\[site-invalid\]/.test((await statusOn(first)).stdout)) await refusesMoves(t, site, first);
  let active = await restartXcatd(site, first, mistake);
  if (!failsOver) failures.push(...(await monitor(site, active)));
  const status = (await statusOn(active)).stdout;
  if (report) t.match(status, report, 'status names the mistake');
  else if (!looksIntended) t.equal((await shell(active, 'nodels')).code, 0, 'xCAT works');
  if (/\[site-(invalid|changed)\]/.test(status)) t.match(status, /--only-tables site$/m, 'and the restore');
  // A mistyped domain cannot be told from a new one.
  const [unconditional] = name.startsWith('domain-typo')
    ? status.split('only if you have changed site.domain')
    : [status];
  t.notMatch(unconditional, /makedns -n|makedhcp -n|anew|without --tables/, 'and advises nothing that discards data');
  t.equal(await site.client.resolve(`cn1.${site.lab.domain}`, 5000), '10.88.0.11', 'DNS answers');

  const xcatd = await runsOf(active, 'xcatd');
  const needsNoRestart =
    (await shell(active, 'lsxcatd -d')).code === 0 ? !/site-invalid/.test(status) : name === 'policy-empty';
  await restore(t, active, backup, status);
  active = await site.waitActive();
  t.match((await shell(active, 'lsdef cn1 -i ip')).stdout, 'ip=10.88.0.11', 'xCAT works after the restore');
  failures.push(...(await monitor(site, active)));
  t.match(await tftpArguments(active), / -s \/tftpboot\b/, 'TFTP serves its directory');
  // A quick monitor withdraws its report only at its next run.
  const isHealthy = ({ stdout }) => !/degraded|has a fault/.test(stdout);
  await waitFor(() => statusOn(active), isHealthy, 'nothing is degraded any longer');
  if (failsOver) return;

  t.strictSame(failures, [], 'the cluster has counted no failure');
  if (moves) return;
  t.equal(await runsOf(active, ...serversOf(site)), servers, 'the database, DNS and DHCP were never stopped');
  if (needsNoRestart) t.equal(await runsOf(active, 'xcatd'), xcatd, 'an xcatd that needs no restart gets none');
}

/** Runs the whole table on a new pair, or the rows in ROWS. */
export function tableMistakeTests(engine: EngineName): void {
  test(`mistakes in the tables on ${engine}`, async (t) => {
    const site = await freshSite(t, `mistakes-${engine}`, engine === 'sqlite' ? {} : { engine, movedBy: 'setup' });
    for (const { name } of site.lab.nodes) await site.setUp(name);
    const backup = await prepareMistakes(site);
    const names = selectMistakes(process.env.ROWS, Boolean(process.env.LAB_XCAT));
    for (const name of names) await t.test(name, (row) => tryMistake(row, site, backup, name));
    if (names.includes('domain-typo')) await t.test('a new domain', (last) => changeDomain(last, site));
  });
}
