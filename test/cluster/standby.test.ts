import { teardown, test } from 'tap';
import { Site } from './support/site';

// Each tool writes the attribute standby into the CIB in its own way, and status reads the cause of a move from those changes.

const limit = { timeoutMs: 240_000 };

const ways = [
  { enter: 'crm node standby NODE', leave: 'crm node online NODE' },
  { enter: 'pcs node standby NODE', leave: 'pcs node unstandby NODE' },
  // The attribute exists now.
  { enter: 'crm node standby NODE', leave: 'crm node online NODE' },
  { enter: 'crm node standby NODE reboot', leave: 'crm node online NODE' },
];

let site: Site;

teardown(() => site?.lab.down());

test('a pair is set up', async (t) => {
  site = await Site.fresh('standby', (line) => t.comment(line));
  for (const node of ['mn1', 'mn2']) await site.setUp(node);
  await site.waitActive();
  await t.resolves(site.waitServed());
});

for (const { enter, leave } of ways) {
  test(`status explains a move by ${enter}`, async (t) => {
    const former = await site.waitActive();
    const next = site.other(former);
    const run = (command: string) => next.run(command.replace('NODE', former.name).split(' '), limit);
    await run(enter);
    await site.waitActive(next.name);
    await run('crm_resource --wait');
    const { stdout } = await next.exec(['xcatha-setup', 'status'], limit);
    t.match(stdout.replace(/\s+/g, ' '), `${former.name} was put in standby`);
    await run(leave);
    await run('crm_resource --wait');
  });
}
