import { writeFileSync } from 'node:fs';
import { Observer } from '../cluster/clients/observer';
import { Site } from '../cluster/support/site';
import { withLock } from '../lab/lock';
import { reapOrphans } from '../lab/teardown';
import { recording } from './recording';
import { Stage } from './stage';

/**
 * The demo, on real nodes: two fresh hosts, the first one's set-up, the second one's without an outage, a planned move, a power cut of the active
 * node, its return. Shows what happens while it happens, and ends with the times. Exit code 0 only when all of it worked.
 */
async function demo(): Promise<void> {
  // Labs that killed tests have left are removed before the recording starts. Without root, Site.fresh reports the error.
  if (process.getuid?.() === 0) await withLock('claim', () => reapOrphans((line) => process.stderr.write(`${line}\n`)));
  const stage = new Stage();
  stage.title('Two fresh hosts with xCAT, corosync and Pacemaker');
  const site = await Site.fresh('demo', (line) => stage.say(line));
  const observer = Observer.watch(site, (observation) => stage.show(observation));
  try {
    await play(site, observer, stage);
  } finally {
    await observer.end();
    stage.title('Removing the hosts');
    await site.lab.down();
  }
  stage.title('Timeline');
  stage.timeline();
  if (process.env.RECORD) writeFileSync(process.env.RECORD, recording(stage.lines));
}

async function play(site: Site, observer: Observer, stage: Stage): Promise<void> {
  const quote = (piece: string) => stage.quote(piece);
  stage.title(`mn1$ ${site.setupCommand.join(' ')}`);
  await stage.timed('set-up on mn1', () => site.setUp('mn1', quote));
  await site.waitServed();
  await prove(site, stage, 'the management node runs');

  stage.title('mn2$ xcatha-setup');
  let since = observer.now();
  const options = { timeoutMs: 300_000, onOutput: quote };
  await stage.timed('set-up on mn2', () => site.lab.node('mn2').run(['xcatha-setup'], options));
  if (observer.outage('xcat', since) > 0) throw new Error('the set-up on mn2 disturbed the management node');
  await prove(site, stage, 'mn2 has joined without an outage');
  let active = await site.waitActive();

  const target = site.other(active).name;
  stage.title(`${active.name}$ crm resource move g-xcat ${target} force`);
  since = observer.now();
  active = await stage.timed(`planned move to ${target}`, async () => {
    const node = await site.move(target);
    await site.waitServed();
    return node;
  });
  stage.outages(observer, since);
  await site.xcat(active, 'chtab', 'key=demo', 'site.value=written-before-the-power-cut');
  await prove(site, stage, 'the management node runs on the other host');

  const dead = active;
  const survivor = site.other(dead);
  stage.title(`${dead.name} loses power`);
  since = observer.now();
  active = await stage.timed(`power cut of ${dead.name}, ${survivor.name} takes over`, async () => {
    await dead.powerCut();
    const node = await site.waitActive(survivor.name);
    await site.waitServed();
    return node;
  });
  stage.outages(observer, since);
  await prove(site, stage, 'the management node has failed over');
  const table = await site.xcat(active, 'tabdump', 'site');
  if (!table.includes('written-before-the-power-cut')) throw new Error('the data written before the power cut is lost');
  stage.say('the data written before the power cut is intact');

  stage.title(`${dead.name} is powered on again`);
  since = observer.now();
  await stage.timed(`return of ${dead.name}`, async () => {
    await dead.boot();
    await site.lab.cluster.waitQuorate();
  });
  if (observer.outage('xcat', since) > 0) throw new Error(`the return of ${dead.name} disturbed the management node`);
  await prove(site, stage, `${dead.name} has rejoined without an outage`);

  const conflicts = observer.conflicts();
  if (conflicts.length > 0) throw new Error(`the address was on two nodes: ${JSON.stringify(conflicts[0])}`);
}

/** Shows what a client gets from the management node. Throws if that is wrong. */
async function prove(site: Site, stage: Stage, what: string): Promise<void> {
  const answers: [string, string, string][] = [
    ['DNS', site.fullName, site.lab.vip],
    ['DNS', `cn1.${site.lab.domain}`, '10.88.0.11'],
  ];
  for (const [kind, name, expected] of answers) {
    const found = await site.client.resolve(name);
    if (found !== expected)
      throw new Error(`${what}, but ${kind} at ${site.lab.vip} says "${found}" for ${name}, not ${expected}`);
    stage.say(`${kind} at ${site.lab.vip}: ${name} is ${found}`);
  }
  if (!(await site.client.xcatAnswers())) throw new Error(`${what}, but xcatd at ${site.lab.vip} does not answer`);
  const holders = site.holders();
  stage.say(`xcatd at ${site.lab.vip} answers; the address is on ${holders.join(' and ')}: ${what}`);
}

demo().catch((error: unknown) => {
  process.stderr.write(`demo: ${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
});
