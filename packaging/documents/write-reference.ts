import { writeFileSync } from 'node:fs';
import { referencePage } from './reference';

// `make reference` runs this in the root of the source tree.
writeFileSync('docs/reference.md', referencePage());
