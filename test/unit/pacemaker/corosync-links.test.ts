import { test } from 'tap';
import { Deadline } from '../../../lib/ocf/deadline';
import { deadLinks } from '../../../lib/pacemaker/corosync-links';
import { machine } from '../agents/machine';

const node = (id: number, links: number[]) =>
  `node {\nname: mn${id}\nnodeid: ${id}\n${links.map((link) => `ring${link}_addr: 10.${link}.0.${id}\n`).join('')}}\n`;
const conf = (links: number[]) => `nodelist {\n${node(1, links)}${node(2, links)}}\n`;
const connected = (id: number, states: number[]) =>
  states.map((state, link) => `stats.knet.node${id}.link${link}.connected (u8) = ${state}\n`).join('');

test('a link is dead only if another one reaches that node', async (t) => {
  let ofPeer = [1, 0];
  machine(t, { programs: { 'corosync-cmapctl': () => connected(1, [1, 0]) + connected(2, ofPeer) } });
  const dead = () => deadLinks(conf([0, 1]), 'mn1', Deadline.in(60_000));
  t.strictSame(await dead(), [{ node: 'mn2', link: 1, address: '10.1.0.2' }]);
  for (ofPeer of [
    [1, 1],
    [0, 0],
  ])
    t.strictSame(await dead(), []);
});

test('corosync is not asked about a single link, and its silence is no answer', async (t) => {
  machine(t, { programs: { 'corosync-cmapctl': () => '' } });
  t.strictSame(await deadLinks(conf([0]), 'mn1', Deadline.in(60_000)), []);
  await t.rejects(deadLinks(conf([0, 1]), 'mn1', Deadline.in(60_000)), /printed nothing/);
});
