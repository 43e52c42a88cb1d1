import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { sourceTree } from './cluster/sources';

/** The pages that tell an administrator what to type. */
export function administratorPages(): string[] {
  const lookUp = ['checks', 'exit-reasons', 'failures', 'footprint', 'metrics', 'readiness', 'security'];
  const guide = readdirSync(join(sourceTree, 'docs/guide'));
  return ['README.md', ...lookUp.map((name) => `docs/${name}.md`), ...guide.map((name) => `docs/guide/${name}`)];
}
