import { embeddedComponents, noticesText } from './components';

// Prints the third-party notices of a build. Usage, at the top of the source tree: node build/js/packaging/notices/main.js bun|node

const runtime = process.argv[2];
if (runtime !== 'bun' && runtime !== 'node') throw new Error('usage: bun|node');
process.stdout.write(noticesText(embeddedComponents('.', runtime)));
