import { compare } from './compare';
import { readNames } from './read';

// Fails for each name of an xCAT that xcatha neither handles nor dismisses. Usage: node build/js/test/xcat-names/main.js TREE

function main(tree: string | undefined): number {
  if (!tree) throw new Error("name a directory with xCAT's files: make test-xcat-names LAB_XCAT=DIRECTORY");
  const { failures, notHandled, passed } = compare(readNames(tree));
  const lines = [...notHandled.map((line) => `# ${line}`), ...failures.map((line) => `not ok - ${line}`)];
  if (failures.length > 0) lines.push('== see "A new release of xCAT" in CONTRIBUTING.md');
  process.stdout.write(`${[...lines, `${passed} passed, ${failures.length} failed`].join('\n')}\n`);
  return failures.length === 0 ? 0 : 1;
}

try {
  process.exitCode = main(process.argv[2]);
} catch (error) {
  process.stderr.write(`xcat-names: ${error.message}\n`);
  process.exitCode = 1;
}
