import type { Random } from '../../campaign/random';
import { type Anchor, install, over, places, type Step, shared, top } from './host';

const image = `${install}/image`;
const sources = [shared, shared, `${shared}/install`, `${shared}/other`, install, `${top}/srv`, top];
const layers = [shared, `${shared}/other`, install, image];
const targets = [...places, ...places, shared, `${shared}/other`, `${image}/proc`, `${top}/mnt`, `${top}/srv`];

/** A namespace such as a container or a sandbox may build, sometimes inside another one. */
export function randomTenant(random: Random): { steps: Step[]; anchor: Anchor } {
  const chance = (share: number) => random.next() < share;
  const anchor = random.pick<Anchor>(['process', 'process', 'process', 'thread', 'mount', 'descriptor', 'open mount']);
  // A thread can neither fork safely nor get a user namespace.
  const isThread = anchor === 'thread';
  const steps: Step[] = [];
  let isPeer = true;
  for (let depth = !isThread && chance(0.3) ? 2 : 1; depth > 0; depth--) {
    const kinds = isThread ? [] : ['user', 'pid'].filter(() => chance(0.3));
    steps.push(['unshare', ...kinds]);
    const propagation = random.pick(['private', 'slave', 'slave', 'slave', 'unchanged']);
    if (propagation !== 'unchanged') steps.push(['make', propagation, '/']);
    isPeer &&= propagation === 'unchanged' && !kinds.includes('user');
    // What a peer mounts is the host's own mount too.
    if (isPeer) continue;
    if (chance(0.4)) steps.push(['make', 'shared', '/']);
    if (kinds.includes('pid')) steps.push(['mount', 'proc', '/proc']);
    for (let count = random.between(0, 3); count > 0; count--) {
      steps.push(
        random.pick<Step>([
          ['bind', random.pick(sources), random.pick(targets)],
          ['rbind', random.pick(sources), random.pick(targets)],
          ['mount', 'tmpfs', random.pick(targets)],
          ['overlay', over(random.pick(layers)), random.pick(places)],
          ['make', random.pick(['private', 'slave', 'shared']), random.pick([top, shared, ...places])],
        ]),
      );
    }
    if (depth > 1 && chance(0.7)) steps.push(['fork']);
  }
  const root = random.pick(places);
  const data = `${root}/data`;
  const newRoot: Step[] = [
    ['mount', 'tmpfs', root],
    ['mkdir', data],
    ['rbind', random.pick(sources), data],
  ];
  const endings: Step[][] = [
    [['chdir', random.pick([shared, install, ...places])]],
    [['chroot', random.pick([root, image, `${top}/srv`])]],
    [...newRoot, ['chroot', root]],
    [['make', 'slave', '/'], ...newRoot, ['pivot', root]],
    [
      ['make', 'slave', '/'],
      random.pick<Step>([
        ['bind', image, root],
        ['overlay', over(image), root],
      ]),
      ['pivot', root],
    ],
  ];
  if (!isPeer && chance(0.5)) steps.push(...random.pick(endings));
  return { steps, anchor };
}
