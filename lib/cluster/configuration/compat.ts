import { Failure } from '../../ocf/failure';

// A site's copy of the templates may be older than parts of the configuration. Without those parts nothing would run DNS or DHCP, so they
// are taken from xcatha's own template.

/**
 * For each block added since the first templates: its opening tag, and the line before which it is inserted. A block that occurs twice has
 * two such lines.
 */
type Additions = readonly (readonly [tag: string, ...before: string[]])[];

const locations = '{{#each locations}}';

const additions = {
  crm: [
    ['{{#each network}}', locations],
    ['{{#each addresses}}', locations],
    ['{{#each databaseOrders}}', locations],
    ['{{#if levels}}', locations],
    ['{{#each units}}', locations],
    ['{{#each drbds}}', '{{#each filesystems}}'],
  ],
  pcs: [
    ['{{#each network}}', '{{#each members}}', '{{#each pings}}'],
    ['{{#each addresses}}', '{{#each members}}', '{{#each pings}}'],
    ['{{#each databaseOrders}}', '{{#each pings}}'],
    ['{{#if levels}}', '{{#each members}}'],
    ['{{#each secrets}}', '{{#each members}}'],
    ['{{#each units}}', '{{#each pings}}'],
    ['{{#each drbds}}', '{{#each pings}}'],
  ],
  cib: [
    ['{{#each network}}', '</resources>', '</constraints>'],
    ['{{#each addresses}}', '</resources>', '</constraints>'],
    ['{{#each databaseOrders}}', '</constraints>'],
    ['{{#if levels}}', '</configuration>'],
    ['{{#each units}}', '</resources>', '</constraints>'],
    ['{{#each drbds}}', '{{#each pings}}'],
  ],
} as const satisfies Readonly<Record<string, Additions>>;

/**
 * Returns a site's template with its missing blocks copied from `current`, except those that are `unneeded`. `file` is for messages.
 * @throws Failure `bad-template` (2).
 */
export function upgradeTemplate(
  text: string,
  current: () => string,
  format: keyof typeof additions,
  file: string,
  unneeded: readonly string[] = [],
): string {
  if (!uses(text, 'members')) return text;
  const lines = withDeviceMeta(text, current).split('\n');
  for (const [tag, ...places] of additions[format]) {
    const list = tag.replace(/^\S+ |\}\}$/g, '');
    if (uses(text, list) || unneeded.includes(list)) continue;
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
