import { rmSync, writeFileSync } from 'node:fs';
import { test } from 'tap';
import { agent } from '../../../agents/xcat-shareddata';
import { runIsActive } from '../../../lib/commands/failover/is-active';
import { machine } from './machine';

const manifest = { layout: 1, set: 'our-set', database: 'sqlite', xcatVersion: '2.17', paths: ['/etc/xcat'] };
const files = {
  '/var/lib/xcatha/set.json': '{"set":"our-set"}',
  '/shared/.xcatha/manifest.json': JSON.stringify(manifest),
  '/shared/etc/xcat/site.sqlite': '',
};
const data = { directory: '/shared', links: '/etc/xcat' };

function answer(uid = 0): string {
  let said = '';
  const code = runIsActive(uid, (line) => {
    said += line;
  });
  return `${code} ${said}`.trim();
}

test('--is-active reports whether the data is attached, needs no Pacemaker, and prints only errors', async (t) => {
  const mn1 = machine(t, { files });
  t.equal(answer(), '1');
  await mn1.run(agent, 'start', data);
  t.equal(answer(), '0');
  t.equal(answer(1000), '2 xcatha-failover: --is-active needs root');
  await mn1.run(agent, 'stop', data);
  t.equal(answer(), '1');
  await mn1.run(agent, 'start', data);
  writeFileSync('/proc/sys/kernel/random/boot_id', 'next-boot\n');
  t.equal(answer(), '1', 'links that a crash left do not count');
  rmSync('/var/lib/xcatha/set.json');
  t.match(answer(), /^2 xcatha-failover: this node is not set up/);
});
