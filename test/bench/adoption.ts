import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from '../cluster/clients/client';
import { liveIn, machines, underVirtualAddress } from '../cluster/sites/hand-edited';
import type { EngineName } from '../cluster/support/databases';
import { Site } from '../cluster/support/site';
import type { LabNode } from '../lab';
import { projectRoot } from '../lab/paths';
import { moveToDatabaseServer } from '../lab/xcat-database';
import { limit as timeoutMs } from './groups';
import { waitIdle } from './idle';
import { markdownTable } from './markdown';
import { isFailure, judge, judgeAbsolute, judgementCells, judgementColumns, median, verdictCell } from './ratio';
import type { Report } from './results';
import { takeOver } from './takeovers';
import { type KnownName, secondsWithout, Watch } from './watch';

/** A site that adopts xcatha: whether it keeps its address, and what it has in /install. */
export interface Adopter {
  readonly keepsAddress: boolean;
  readonly megabytes: number;
  readonly files: number;
}

export const small: Adopter = { keepsAddress: true, megabytes: 100, files: 1000 };
export const large: Adopter = { keepsAddress: true, megabytes: 5000, files: 20_000 };
const manyFiles: Adopter = { keepsAddress: true, megabytes: 1000, files: 200_000 };
export const adopters = [small, large, manyFiles, { ...small, keepsAddress: false }];

/** The highest peak memory of the set-up with `manyFiles`. */
const memoryLimitMiB = 128;

const services = { dns: 'DNS', dhcp: 'DHCP', tftp: 'TFTP', http: 'HTTP', xcat: 'xcatd' } as const;
type Service = keyof typeof services;
/** For how many seconds a client outside got no answer. */
type Outage = Readonly<Record<Service, number>>;

export interface Adoption {
  readonly adopter: Adopter;
  readonly firstHost: Outage;
  readonly secondHost: Outage;
  /** The peak memory of the largest process of the first host's set-up. */
  readonly peakMiB: number;
  /** How long a planned move of the same pair takes. */
  readonly moveSeconds: number;
}

/** A busy server may answer a question or two too late. */
const toleranceSeconds = 1;

export const fillInstall = `
import os, sys
megabytes, files = map(int, sys.argv[1:])
content = os.urandom(megabytes * 10**6 // files)
for number in range(files):
    os.makedirs(f'/install/images/{number // 100}', exist_ok=True)
    with open(f'/install/images/{number // 100}/{number}', 'wb') as file:
        file.write(content)
`;

const withPeakMemory = `
import resource, subprocess, sys
subprocess.run(sys.argv[1:], stdout=sys.stderr, check=True)
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)
`;

/** Sets up a lived-in site, in a lab of its own, while a client asks at the address that the site's nodes know. */
export async function measureAdoption(
  adopter: Adopter,
  engine: EngineName,
  say: (line: string) => void,
): Promise<Adoption> {
  const site = await Site.fresh('bench', say, { engine, movedBy: 'setup' });
  try {
    const first = site.lab.node('mn1');
    const address = adopter.keepsAddress ? site.lab.vip : first.address;
    const live = async () => {
      if (engine !== 'sqlite') await moveToDatabaseServer(first, engine, { vip: address, addresses: [address] });
      await liveIn(site, first);
    };
    await (adopter.keepsAddress ? underVirtualAddress(site, first, live) : live());
    await first.run(['python3', '-c', fillInstall, `${adopter.megabytes}`, `${adopter.files}`], { timeoutMs });
    await first.run(['sync', '--file-system', '/install'], { timeoutMs });
    const known = { name: `cn1.${site.lab.domain}`, address: '10.88.0.11' };
    const firstHost = await watchSetUp(site, first, address, known, say);
    const secondHost = await watchSetUp(site, site.other(first), address, known, say);
    const { started } = await takeOver({ site }, 'ours', 'planned move', known);
    const { outage, peakMiB } = firstHost;
    return { adopter, firstHost: outage, secondHost: secondHost.outage, peakMiB, moveSeconds: started };
  } finally {
    await site.lab.down();
  }
}

async function watchSetUp(site: Site, node: LabNode, address: string, known: KnownName, say: (line: string) => void) {
  const { outside } = site.lab;
  const end = `/tmp/probe-end-${node.name}`;
  const probe = readFileSync(join(projectRoot(), 'test/bench/probe.py'), 'utf8');
  const probing = outside.run(['python3', '-c', probe, address, machines.cn5, end], { timeoutMs: 2 * timeoutMs });
  // After a failure, the probe ends with its lab.
  probing.catch(() => undefined);
  const watch = Watch.begin({ client: new Client({ outside, vip: address }) }, known);
  await watch.served(timeoutMs);
  const since = Date.now();
  const { code, stdout, stderr } = await node.exec(['python3', '-c', withPeakMemory, ...site.setupCommand], {
    timeoutMs,
  });
  for (const line of stderr.split('\n').filter((one) => /\[Passed\]/.test(one))) say(line);
  if (code !== 0) throw new Error(`the set-up of ${node.name} failed: ${stderr}`);
  await site.waitActive();
  await waitIdle(site);
  await watch.served(timeoutMs);
  watch.end();
  await outside.run(['touch', end]);
  const looks = (await probing).split('\n').map((line) => line.split(' '));
  const without = (service: Service) =>
    secondsWithout(
      looks
        .filter(([name, at]) => name === service && Number(at) >= since)
        .map(([, at, answered]) => ({ at: Number(at), answered: answered === 'True' })),
    );
  const outage: Outage = {
    dns: watch.without('dns', since),
    dhcp: without('dhcp'),
    tftp: without('tftp'),
    http: without('http'),
    xcat: watch.without('xcat', since),
  };
  return { outage, peakMiB: Number(stdout) / 1024 };
}

/** The medians for each site. The limits of the outages apply to SQLite. */
export function adoptionReport(adoptions: readonly Adoption[], engine: EngineName): Report {
  const names = Object.keys(services) as Service[];
  const of = (adopter: Adopter, figure: (adoption: Adoption) => number) =>
    adoptions.filter((one) => one.adopter === adopter).map(figure);
  const away = (adopter: Adopter, service: Service) => of(adopter, ({ firstHost }) => firstHost[service]);
  const moves = (adopter: Adopter) => of(adopter, ({ moveSeconds }) => moveSeconds);
  const second = (adopter: Adopter) => of(adopter, ({ secondHost }) => Math.max(...Object.values(secondHost)));
  const seconds = (values: readonly number[]) => `${median(values).toFixed(1)} s`;
  const figures = markdownTable(
    'll'.padEnd(names.length + 5, 'r'),
    ['address', '/install', ...Object.values(services), 'second host', 'planned move', 'largest process'],
    adopters.map((adopter) => [
      adopter.keepsAddress ? 'kept' : 'new',
      `${adopter.megabytes} MB in ${adopter.files} files`,
      ...[...names.map((service) => away(adopter, service)), second(adopter), moves(adopter)].map(seconds),
      `${median(of(adopter, ({ peakMiB }) => peakMiB)).toFixed(0)} MiB`,
    ]),
  );
  const isJoinedQuietly = adopters.every((adopter) => median(second(adopter)) <= toleranceSeconds);
  const parts = [`Time without an answer during the set-up, on ${engine}:`, figures];
  if (!isJoinedQuietly) parts.push("**The second host's set-up has caused an outage.**");
  const memory = judgeAbsolute(
    of(manyFiles, ({ peakMiB }) => peakMiB),
    memoryLimitMiB,
  );
  parts.push(`Peak memory with ${manyFiles.files} files, at most ${memoryLimitMiB} MiB: ${verdictCell(memory)}.`);
  const passed = isJoinedQuietly && !isFailure(memory);
  if (engine !== 'sqlite') return { text: parts.join('\n\n'), passed };

  const limits = [
    ['dns', 3],
    ['dhcp', 3],
    ['xcat', 10],
  ] as const;
  const judged = limits.flatMap(([service, limit]) => [
    ...[small, large].map((adopter) => ({
      what: `${services[service]} with ${adopter.megabytes} MB, to a planned move`,
      judgement: judge(away(adopter, service), moves(adopter), limit),
    })),
    {
      what: `${services[service]} with ${large.megabytes} MB, to ${small.megabytes} MB`,
      judgement: judge(away(large, service), away(small, service), 1.2),
    },
  ]);
  const rows = judged.map(({ what, judgement }) => [what, ...judgementCells(judgement)]);
  parts.push(markdownTable('lrrrl', ['outage', ...judgementColumns], rows));
  return { text: parts.join('\n\n'), passed: passed && !judged.some(({ judgement }) => isFailure(judgement)) };
}
