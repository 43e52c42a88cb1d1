import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { bmcAddress } from '../../lab/bmc';
import { network, nodeAddress } from '../../lab/network';
import { projectRoot } from '../../lab/paths';

// Takes commands from the pages in docs/guide, so that the tests run what an administrator would type.

/** The indented blocks between a heading and the next one, each as its lines. A line that ends in a backslash is joined with the next. */
export function guideBlocks(page: string, heading: string): string[][] {
  const text = readFileSync(join(projectRoot(), 'docs/guide', page), 'utf8');
  const section = text.split(/^#+ (?:\d+\. )?/m).find((one) => one.startsWith(`${heading}\n`)) ?? '';
  const blocks = section.replace(/\\\n +/g, '').match(/(^ {4}.+\n)+/gm);
  if (!blocks) throw new Error(`${page} has no commands below "${heading}"`);
  return blocks.map((block) => block.match(/(?<=^ {4}).+/gm) ?? []);
}

/** The blocks of a step of an installation, with the lab's addresses and domain in place of the examples. */
export function installStep(heading: string, page = 'install.md'): string[][] {
  const inLab = (line: string) =>
    line
      .replace(/\b10\.0\.0\.([12])\b/g, (_address, host) => nodeAddress(Number(host) - 1))
      .replace(/\b10\.0\.1\.([12])\b/g, (_address, host) => bmcAddress(Number(host) - 1))
      .replaceAll('10.0.0.100', network.vip)
      .replaceAll('10.0.0.254', network.outside)
      .replaceAll('cluster.example', network.domain);
  return guideBlocks(page, heading).map((block) => block.map(inLab));
}

/** The commands that set up each host. Both mount the lab's storage, for which storage.md says to leave out the disk's options. */
export function setUpCommands(): { onFirst: string[]; onSecond: string[] } {
  const [makeDirectory] = installStep('Prepare the disk');
  const [[setUp], onSecond] = installStep('Set up the pair');
  return { onFirst: [...makeDirectory, setUp.replace(/ --device .*/, '')], onSecond };
}

/** The same for a restore. The lab's cluster also has its fencing already, so restoring.md says to leave out all options. */
export function newHostsCommands(): { onFirst: string[]; onSecond: string[] } {
  const [makeDirectory] = installStep('Prepare the disk');
  const [[restore], onSecond] = guideBlocks('emergencies.md', 'New hosts');
  return { onFirst: [...makeDirectory, restore.replace(/ --serve-at-once .*/, '')], onSecond };
}
