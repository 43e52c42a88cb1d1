import type { Site } from '../cluster/support/site';
import { backUp, tableContents } from '../cluster/support/table-steps';
import type { LabNode } from '../lab';
import { markdownTable } from './markdown';
import type { Report } from './results';

const count = 10_000;
const memoryLimitMiB = 128;

/** A node's rows, as a site has them after discovery and nodeset. `n` is its number. */
const rowsOfNode: Readonly<Record<string, (n: number) => Record<string, string>>> = {
  nodelist: () => ({ groups: 'compute,all', status: 'booted', statustime: '01-02-2027 03:00:00' }),
  hosts: (n) => ({ ip: `10.89.${n >> 8}.${n & 255}` }),
  mac: (n) => ({ interface: 'eth0', mac: `52:54:00${n.toString(16).padStart(6, '0').replace(/../g, ':$&')}` }),
  ipmi: (n) => ({ bmc: `10.90.${n >> 8}.${n & 255}`, username: 'admin' }),
  nodehm: () => ({ mgt: 'ipmi' }),
  noderes: () => ({ netboot: 'xnba', installnic: 'mac' }),
  nodetype: () => ({ os: 'rocky9', arch: 'x86_64', provmethod: 'rocky9-x86_64-netboot-compute' }),
  chain: () => ({ currstate: 'netboot rocky9-x86_64-compute' }),
  bootparams: (n) => ({
    kernel: 'xcat/osimage/rocky9-x86_64-netboot-compute/kernel',
    initrd: 'xcat/osimage/rocky9-x86_64-netboot-compute/initrd-stateless.gz',
    kcmdline: `imgurl=http://10.88.0.100/install/netboot/rocky9/x86_64/compute/rootimg.cpio.gz NODE=n${n} FC=0`,
  }),
};

/** Writes the tables of `nodes` compute nodes into `directory`, as dumpxCATdb does. Returns the files. */
export function writeTables(active: LabNode, directory: string, nodes: number): Promise<string[]> {
  const writes = Object.entries(rowsOfNode).map(async ([table, rowOf]) => {
    const rows = Array.from({ length: nodes }, (_, at) => [`n${at + 1}`, ...Object.values(rowOf(at + 1))]);
    const lines = [`#node,${Object.keys(rowOf(1))}`, ...rows.map((row) => `"${row.join('","')}"`)];
    const file = `${directory}/${table}.csv`;
    await active.writeFile(file, `${lines.join('\n')}\n`);
    return file;
  });
  return Promise.all(writes);
}

/**
 * Runs a command. Prints its seconds, the processor's seconds with those of its children, and the peak memory of its own process in MiB:
 * wait4 would give that of its largest child too.
 */
const measure = `
import os, re, subprocess, sys, time
began, peak = time.perf_counter(), 0
child = subprocess.Popen(sys.argv[1:], stdout=sys.stderr)
while child.poll() is None:
    found = re.search(r'VmHWM:\\s+(\\d+)', open(f'/proc/{child.pid}/status').read())
    peak = int(found[1]) if found else peak
    time.sleep(0.05)
print(time.perf_counter() - began, os.times().children_user + os.times().children_system, peak / 1024)
sys.exit(child.returncode)`;

export async function timeCommand(node: LabNode, words: readonly string[]) {
  const command = ['bash', '-c', '. /etc/profile.d/xcat.sh; exec "$@"', 'bash', 'python3', '-c', measure, ...words];
  const [seconds, cpuSeconds, peakMiB] = (await node.run(command, { timeoutMs: 3_600_000 })).split(' ').map(Number);
  return { seconds, cpuSeconds, peakMiB };
}

/**
 * Brings back 10,000 nodes of which all but one were deleted: with restorexCATdb, with `restore --tables`, and with `--only-nodes` for all
 * of them. Then it brings back a single deleted node with `--only-nodes`. The limits are for the restore of the whole tables.
 */
export async function measureTableRestore(site: Site, say: (line: string) => void): Promise<Report> {
  const active = await site.waitActive();
  const macs = async () => (await tableContents(site, active)).mac;
  const deleteAllButOne = async () => {
    for (const file of await writeTables(active, '/root', 1)) await site.xcat(active, 'tabrestore', file);
  };
  const timed = async (name: string, words: readonly string[]) => {
    const figures = await timeCommand(active, words);
    say(`  ${name}: ${figures.seconds.toFixed(1)} s`);
    return { name, ...figures };
  };

  await site.xcat(active, 'dumpxCATdb', '-p', '/root/dump');
  await writeTables(active, '/root/dump', count);
  await deleteAllButOne();
  const stock = await timed('restorexCATdb', ['restorexCATdb', '-p', '/root/dump']);
  const restoredMacs = await macs();
  if (restoredMacs.trimEnd().split('\n').length !== count) throw new Error('restorexCATdb has not restored the nodes');
  const backup = await backUp(active, '/root/backups');
  const restore = async (name: string, ...flags: string[]) => {
    if ((await macs()) === restoredMacs) throw new Error(`no node was deleted for ${name}`);
    const result = await timed(name, ['xcatha-setup', 'restore', backup, '--tables', ...flags, '--yes']);
    if ((await macs()) !== restoredMacs) throw new Error(`${name} has not restored the nodes`);
    return result;
  };

  await deleteAllButOne();
  const whole = await restore('`restore --tables`');
  await deleteAllButOne();
  const allNodes = await restore('`--only-nodes`, all nodes', '--only-nodes', `n[1-${count}]`);
  await site.xcat(active, 'noderm', 'n2');
  const oneNode = await restore('`--only-nodes`, one node', '--only-nodes', 'n2');

  const rows = [whole, allNodes, oneNode].map(({ name, seconds, cpuSeconds, peakMiB }) => [
    name,
    `${seconds.toFixed(1)} s`,
    (seconds / stock.seconds).toFixed(2),
    `${cpuSeconds.toFixed(1)} s`,
    `${peakMiB.toFixed(0)} MiB`,
  ]);
  const passed = whole.seconds <= stock.seconds && whole.peakMiB <= memoryLimitMiB;
  const text = [
    `### Restoring 10,000 nodes on ${site.engine.name}`,
    markdownTable('lrrrr', ['restore', 'time', 'ratio', 'processor time', 'peak memory'], rows),
    `The ratio is to the ${stock.seconds.toFixed(1)} s of restorexCATdb.`,
    `Limits for the first row: 1 and ${memoryLimitMiB} MiB${passed ? '' : ', MISSED'}; aim: 0.25.`,
  ];
  return { text: text.join('\n\n'), passed };
}
