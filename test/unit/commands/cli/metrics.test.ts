import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { writeMetricsFile } from '../../../../lib/commands/cli/metrics';
import { sourceTree } from '../../support';
import { sampleMetrics } from './metrics-samples';

test('the metrics match the status report', async (t) => {
  const samples = await sampleMetrics();
  const expected: Record<keyof typeof samples, string[]> = {
    healthy: [
      'status_code 0',
      'management_node_up{address="10.88.0.100"} 1',
      'failover_ready 1',
      'node_active{node="mn1"} 0',
      'node_active{node="mn2"} 1',
      'standby_test_timestamp_seconds{node="mn1"} 960',
      'last_backup_timestamp_seconds 600',
      'drbd_in_sync{resource="r0"} 1',
    ],
    notReady: ['status_code 1', 'failover_ready 0', 'standby_problem{node="mn1",check="services-installed"} 1'],
    maintenance: ['standby_ready{node="mn1"} 0', 'failover_ready 0'],
    oddName: ['standby_ready{node="a\\"b\\\\c\\nd"} 1'],
    noCluster: ['status_code 2', 'cluster_up 0', 'management_node_up{address="10.88.0.100"} 0', 'failover_ready 0'],
  };
  for (const [name, text] of Object.entries(samples)) {
    for (const line of expected[name as keyof typeof samples])
      t.equal(text.split(`\nxcatha_${line}\n`).length, 2, `${name}: ${line}, once`);
  }
  t.notMatch(samples.noCluster, /failed_actions|node_online/, 'unknown values are omitted, not reported as zero');
});

test('the alert rules use only existing metrics, and the manual lists every metric', async (t) => {
  const read = (file: string) => readFileSync(join(sourceTree, file), 'utf8');
  const names: string[] = (await sampleMetrics()).notReady.match(/(?<=^# TYPE xcatha_)\w+/gm) ?? [];
  const used = read('packaging/monitoring/xcatha.rules.yml').match(/(?<=xcatha_)\w+/g) ?? [];
  for (const name of new Set(used)) t.ok(names.includes(name), name);
  for (const name of names) t.match(read('docs/metrics.md'), `\`${name}\``);
});

test('the metrics file is replaced atomically and is world-readable; a symbolic link is refused', async (t) => {
  const directory = t.testdir({ 'old.prom': 'old', 'link.prom': t.fixture('symlink', 'old.prom') });
  const file = join(directory, 'old.prom');
  const { ino } = statSync(file);
  await writeMetricsFile(file, 'new');
  t.not(statSync(file).ino, ino);
  t.equal(statSync(file).mode & 0o777, 0o644);
  await t.rejects(writeMetricsFile(join(directory, 'link.prom'), 'other'), /is not a regular file/);
  await t.rejects(writeMetricsFile(join(directory, 'missing/x.prom'), 'other'), /ENOENT/);
  t.equal(readFileSync(file, 'utf8'), 'new');
  t.same(readdirSync(directory), ['link.prom', 'old.prom']);
});
