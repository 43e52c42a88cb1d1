import { Failure } from '../../ocf/failure';
import type { quoteByFormat } from './quoting';

// A site's copy of the templates may be older than parts of the configuration. Without those parts nothing would run DNS or DHCP, so they
// are taken from xcatha's own template.

/** For each format, the line before which a block is inserted. A block that occurs twice has two such lines. */
type Places = { readonly [format in keyof typeof quoteByFormat]?: readonly string[] };

const locations = '{{#each locations}}';
const members = '{{#each members}}';
const pings = '{{#each pings}}';

/** The blocks added since the first templates, by their opening tags. */
const additions: Readonly<Record<string, Places>> = {
  '{{#each network}}': { crm: [locations], pcs: [members, pings], cib: ['</resources>', '</constraints>'] },
  '{{#each addresses}}': { crm: [locations], pcs: [members, pings], cib: ['</resources>', '</constraints>'] },
  '{{#each databaseOrders}}': { crm: [locations], pcs: [pings], cib: ['</constraints>'] },
  '{{#if levels}}': { crm: [locations], pcs: [members], cib: ['</configuration>'] },
  '{{#each secrets}}': { pcs: [members] },
  '{{#each units}}': { crm: [locations], pcs: [pings], cib: ['</resources>', '</constraints>'] },
  '{{#each drbds}}': { crm: ['{{#each filesystems}}'], pcs: [pings], cib: [pings] },
  '{{#each disks}}': { crm: [locations], pcs: [members], cib: ['</resources>'] },
};

/**
 * Returns a site's template with its missing blocks copied from `current`, except those that are `unneeded`. `file` is for messages.
 * @throws Failure `bad-template` (2).
 */
export function upgradeTemplate(
  text: string,
  current: () => string,
  format: keyof Places,
  file: string,
  unneeded: readonly string[] = [],
): string {
  if (!uses(text, 'members')) return text;
  const lines = withDeviceMeta(text, current).split('\n');
  for (const [tag, { [format]: places }] of Object.entries(additions)) {
    const list = tag.replace(/^\S+ |\}\}$/g, '');
    if (!places || uses(text, list) || unneeded.includes(list)) continue;
    blocksOf(current(), tag).forEach((block, nth) => {
      const at = lines.findIndex((line) => line.trim() === places[nth]);
      const advice = 'copy it from the template shipped with xcatha';
      // The order of statements matters to pcs and in XML, but not to crm.
      if (at < 0 && format !== 'crm') throw new Failure('bad-template', `${file} lacks ${tag}: ${advice}`);
      lines.splice(at < 0 ? lines.length : at, 0, ...block);
    });
  }
  return lines.join('\n');
}

/** Inserts the meta attributes of a fencing device before its operations. */
function withDeviceMeta(text: string, current: () => string): string {
  const deviceBlock = (template: string): string => blocksOf(template, '{{#each fences}}')[0]?.join('\n') ?? '';
  const block = deviceBlock(text);
  if (block === '' || /\bmeta/.test(block)) return text;
  const meta = blocksOf(deviceBlock(current()), '{{#if meta}}').flat().join('\n');
  return text.replace(block, () => block.replace(/^ *(<operations>|\{\{#each operations\}\})$/m, `${meta}\n$&`));
}

function uses(template: string, list: string): boolean {
  return new RegExp(`\\{\\{#(each|if)\\s+${list}\\s*\\}\\}`).test(template);
}

/** The lines of each block that begins with this tag on a line of its own. */
function blocksOf(template: string, tag: string): string[][] {
  const blocks: string[][] = [];
  let depth = 0;
  for (const line of template.split('\n')) {
    if (depth === 0 && line !== tag) continue;
    if (depth === 0) blocks.push([]);
    blocks.at(-1)?.push(line);
    depth += line.split('{{#').length - line.split('{{/').length;
  }
  return blocks;
}
