import { join } from 'node:path';
import { test } from 'tap';
import { fetchedPackage } from '../lab/extra-packages';
import { run } from '../lab/host';
import { projectRoot } from '../lab/paths';
import { sampleMetrics } from '../unit/commands/cli/metrics-samples';

// The metrics and the example rules, as Prometheus's own tool judges them.

test('promtool accepts the metrics and the rules, and the rules fire when they should', async (t) => {
  // Only unpacked: installing Debian's package would start a Prometheus server.
  const directory = t.testdir();
  await run('dpkg-deb', ['--extract', await fetchedPackage('bookworm', 'prometheus'), directory]);
  const promtool = join(directory, 'usr/bin/promtool');

  for (const [name, input] of Object.entries(await sampleMetrics())) {
    await t.resolves(run(promtool, ['check', 'metrics'], { input }), name);
  }
  const rules = join(projectRoot(), 'packaging/monitoring/xcatha.rules.yml');
  t.match(await run(promtool, ['check', 'rules', rules]), 'SUCCESS');
  t.match(await run(promtool, ['test', 'rules', join(projectRoot(), 'test/packaging/rules-cases.yml')]), 'SUCCESS');
});
