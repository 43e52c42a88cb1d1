import { test } from 'tap';
import { packageVersion } from '../../../packaging/packages/common';
import { sourceTree } from '../support';

test('the changelog begins with the version of package.json, so that packages can be made', async (t) => {
  t.match(packageVersion(sourceTree), /^\d+\.\d+\.\d+$/);
});

test('a version without a section in the changelog is refused', async (t) => {
  const top = t.testdir({
    'package.json': '{"version":"2.0.0"}',
    'CHANGELOG.md': '## Unreleased\n\n## 1.0.0 (2026-01-01)\n',
  });
  t.throws(() => packageVersion(top), /package\.json has version 2\.0\.0, CHANGELOG\.md begins with 1\.0\.0/);
});
