import { appendFileSync, utimesSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { linesInSiteBlocks } from '../../../lib/host/names/site-blocks';
import { Deadline } from '../../../lib/ocf/deadline';
import { recordMakehostsLines } from '../../../lib/resources/saved-state/hosts-entries';
import { dropSupersededLines } from '../../../lib/resources/saved-state/superseded-lines';
import { base, cn1, cn9, edit, linesFor, pair, read, site, spellings, withNodes } from './hosts-pair';

// Lines that the site writes for xCAT's nodes, and the marked blocks of its configuration management.

const production = withNodes(base, [cn1]);
const ansible = ['# BEGIN ANSIBLE MANAGED BLOCK', '# END ANSIBLE MANAGED BLOCK'];
const salt = ['#-- start managed zone gpu --', '#-- end managed zone gpu --'];
const [oldLine, newLine] = ['10.0.0.22 cn9', '10.0.0.42 cn9'];

/** Returns a text after a run of Ansible's blockinfile, which replaces its block or appends one. */
function withBlock(text: string, lines: readonly string[], [begin, end] = ansible): string {
  const block = `${[begin, ...lines, end].join('\n')}\n`;
  return text.includes(begin) ? text.replace(new RegExp(`${begin}\n[^]*${end}\n`), block) : text + block;
}

/** A pair with `writeBlock`, which runs the tool on the active host and then does what xcatha-carry does. */
async function managedPair(t: Test, left: string, right?: string) {
  const hosts = await pair(t, left, right);
  const logged: string[] = [];
  const writeBlock = async (...lines: string[]) => {
    edit((text) => withBlock(text, lines));
    await dropSupersededLines(site, Deadline.in(60_000), (line) => logged.push(line));
    await hosts.save();
  };
  return { ...hosts, logged, writeBlock };
}

async function makehosts(nodes: Parameters<typeof withNodes>[1], form?: Parameters<typeof withNodes>[2]) {
  writeFileSync('/etc/hosts.xcatbak', read(), 'latin1');
  edit((text) => withNodes(text, nodes, form));
  await recordMakehostsLines();
}

for (const end of ['stop', 'power cut'] as const) {
  for (const markers of [ansible, salt]) {
    test(`${end}: a node's lines stay below "${markers[0]}", however they are spelled`, async (t) => {
      const { move, save, disks } = await pair(t, production);
      const lines = Object.values(spellings).map((spell) => spell('10.0.0.22', 'cn9'));
      edit((text) => withBlock(text, lines, markers));
      await save();
      await move(end);
      t.equal(disks.left, withBlock(production, lines, markers));
    });
  }

  test(`${end}: a node's hand-written lines stay outside of a block too, and those of makehosts go`, async (t) => {
    const { move, save, disks } = await pair(t, production);
    const own = '10.0.0.22 cn9\n10.0.0.23 cn8 cn8.cluster login\n10.0.0.24 cn7.cluster cn7 gate\n';
    appendFileSync('/etc/hosts', own);
    await makehosts([{ ...cn9, name: 'cn6', aliases: 'viz' }], { longFirst: true });
    await save();
    await move(end);
    t.equal(disks.left, production + own);
    t.equal(linesFor('cn[6-9]').length, 4, 'the next active node has them all');
  });
}

test('a makehosts that wrote nothing does not claim the lines that were added since its last run', async (t) => {
  const { move, disks } = await pair(t, production);
  await makehosts([cn1]);
  utimesSync('/etc/hosts.xcatbak', 0, Date.now() / 1000 - 60);
  appendFileSync('/etc/hosts', '10.0.0.23 cn9 cn9.cluster login\n');
  await recordMakehostsLines();
  await move();
  t.match(disks.left, 'login');
});

test('a line that makehosts rewrites in a block stays in it', async (t) => {
  const { move, disks, writeBlock } = await managedPair(t, production);
  await writeBlock(oldLine);
  await makehosts([cn9]);
  await move();
  t.equal(disks.left, withBlock(production, ['10.0.0.19 cn9 cn9.cluster ']));
});

test('a block on both hosts changes an address after a move there and back', async (t) => {
  const { move, disks, writeBlock, logged } = await managedPair(t, production);
  await writeBlock(oldLine);
  disks.right = withBlock(base, [oldLine]);
  await move().then(() => move());
  t.equal(read(), withBlock(production, [oldLine]));
  await writeBlock(newLine);
  t.strictSame([linesFor('cn9'), logged], [[newLine], []]);
  await move();
  t.strictSame(linesFor('cn9'), [newLine], 'also where the block is out of date');
});

test('a block that was out of date during a move can change the address again', async (t) => {
  const file = withBlock(production, [oldLine]);
  const { move, stop, writeBlock } = await managedPair(t, file, file);
  await writeBlock(newLine);
  await move();
  await writeBlock('10.0.0.52 cn9');
  t.strictSame(linesFor('cn9'), ['10.0.0.52 cn9']);
  await stop();
  t.equal(read(), withBlock(production, ['10.0.0.52 cn9']), 'the outdated line does not return to the block');
});

test('a block that reaches a host after the move takes over its lines, and can delete them', async (t) => {
  const { move, writeBlock, logged } = await managedPair(
    t,
    withBlock(production, ['10.0.0.72 nas nas.cluster', '10.0.0.73 pdu']),
  );
  await move();
  await writeBlock('10.0.0.82 nas.cluster', '10.0.0.73 pdu');
  t.strictSame(linesFor('(nas|pdu)'), ['10.0.0.82 nas.cluster', '10.0.0.73 pdu']);
  t.match(logged, [/"10\.0\.0\.73 pdu", "10\.0\.0\.72 nas nas\.cluster"$/]);
  await writeBlock();
  await move();
  t.strictSame(linesFor('(nas|pdu)'), []);
});

for (const lines of [[oldLine], [oldLine, newLine]]) {
  test(`after 0.7.0 has taken ${lines.join(' and ')} out of the block, its tool decides again`, async (t) => {
    const emptied = withBlock(production, []);
    const { stop, start, move, savedState, writeBlock } = await managedPair(t, emptied, emptied);
    await stop();
    await savedState.write('hosts', [...((await savedState.read('hosts')) as string[]), ...lines]);
    await start();
    await writeBlock(newLine);
    t.strictSame(linesFor('cn9'), [newLine]);
    await move();
    t.strictSame(linesFor('cn9'), [newLine]);
  });
}

test('a block does not remove a second address, an alias, or a name in another family or domain', async (t) => {
  const byHand = ['10.1.0.1 gate', '10.0.0.72 nas backup', 'fd00::73 pdu', '10.3.0.1 www.example.org'];
  const inBlock = ['10.0.0.72 nas', '10.0.0.73 pdu', '10.4.0.1 www.example.net www'];
  const left = withBlock(`${production}${byHand.join('\n')}\n`, ['10.2.0.1 gate']);
  const { move, writeBlock } = await managedPair(t, left, withBlock(base, ['10.2.0.1 gate']));
  await move();
  await writeBlock('10.2.0.2 gate', ...inBlock);
  t.strictSame(linesFor('(gate|nas|pdu|www)'), [...byHand, '10.2.0.2 gate', ...inBlock]);
});

test('a line outside of a block adds an address to a restored name', async (t) => {
  const { move, writeBlock } = await managedPair(t, `${production}${oldLine}\n`);
  await move();
  appendFileSync('/etc/hosts', `# start of the new rack\n${newLine}\n`);
  await writeBlock('10.0.0.73 pdu');
  t.strictSame(linesFor('cn9'), [oldLine, newLine]);
});

for (const markers of [
  ansible,
  salt,
  ['# START managed zone gpu -DO-NOT-EDIT-', '# END managed zone gpu --'],
  ['# gpu nodes BEGIN', '# gpu nodes END'],
  ['# BEGIN front-end nodes', '# END front-end nodes'],
  ['#BEGIN_GPU', '#END_GPU'],
]) {
  test(`comments neither end the block below "${markers[0]}" nor begin another`, async (t) => {
    for (const comment of ['# back-end nodes', '#10.0.0.5 back-end', '# start of rack 2', '# end of rack 1']) {
      const lines = [oldLine, comment, newLine];
      const text = `${withBlock(`${comment}\n${base}`, lines, markers)}10.0.0.73 pdu\n`;
      t.strictSame(linesInSiteBlocks(text.split('\n')), lines, comment);
    }
  });
}

test('a block may contain another one, and may end with the keyword alone', async (t) => {
  const lines = [oldLine, salt[0], '10.0.0.73 pdu', salt[1], newLine];
  t.strictSame(linesInSiteBlocks(withBlock(base, lines, ['# BEGIN gpu', '# END']).split('\n')), lines);
});

test('a line of makehosts stays once the administrator has moved it into a block', async (t) => {
  const { move, disks } = await pair(t, production);
  await makehosts([cn9]);
  const moved = withBlock(production, linesFor('cn9'));
  edit(() => moved);
  await move();
  t.equal(disks.left, moved);
});

for (const byHand of ['10.1.0.22 cn9 cn9-ib', '10.1.0.22 cn9.cluster cn9-ib']) {
  test(`"${byHand}" stays beside a block that already had the node`, async (t) => {
    const left = withBlock(`${production}${byHand}\n`, [oldLine]);
    const { move, writeBlock } = await managedPair(t, left, withBlock(production, [oldLine]));
    await move();
    await dropSupersededLines(site, Deadline.in(60_000), t.fail);
    t.strictSame(linesFor('cn9'), [byHand, oldLine], 'before the tool has run');
    for (const line of [oldLine, newLine]) {
      await writeBlock(line);
      t.strictSame(linesFor('cn9'), [byHand, line]);
    }
  });
}

test('a block takes over only the names that it has, and the rest of the line still moves', async (t) => {
  const { move, writeBlock, disks } = await managedPair(t, `${production}10.0.0.72 nas backup\n`, production);
  await move();
  await writeBlock('10.0.0.82 nas');
  t.strictSame(linesFor('(nas|backup)'), ['10.0.0.72 backup', '10.0.0.82 nas']);
  await move();
  t.strictSame(linesFor('(nas|backup)').sort(), ['10.0.0.72 backup', '10.0.0.82 nas']);
  t.equal(disks.right, withBlock(production, ['10.0.0.82 nas']));
});

const withVirtual = `${production}10.0.0.100 xcatmn.cluster xcatmn\n`;
const aliases = ['10.0.0.100 repo', '10.0.0.100 ntp'];

test('a start leaves the aliases of the virtual address in a block that is up to date', async (t) => {
  const file = withBlock(withVirtual, aliases);
  const { move, writeBlock } = await managedPair(t, file, file);
  await move();
  t.equal(read(), file);
  await writeBlock('10.0.0.9 repo', '10.0.0.100 ntp');
  t.strictSame(linesFor('repo'), ['10.0.0.9 repo']);
});

test('a block that was out of date can give an alias of the virtual address to another server', async (t) => {
  const right = withBlock(withVirtual, ['10.0.0.100 repo']);
  const { move, writeBlock } = await managedPair(t, withBlock(withVirtual, aliases), right);
  await move();
  await writeBlock('10.0.0.9 repo', '10.0.0.100 ntp');
  t.strictSame(linesFor('repo'), ['10.0.0.9 repo']);
  t.strictSame(linesFor('xcatmn'), ['10.0.0.100 xcatmn.cluster xcatmn ntp']);
});
