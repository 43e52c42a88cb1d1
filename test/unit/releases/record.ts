import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { agent as services } from '../../../agents/xcat-services';
import { agent as sharedData } from '../../../agents/xcat-shareddata';
import { agent as vip } from '../../../agents/xcat-vip';
import { Interrupted } from '../../../lib/changes/runner/refusal';
import { performPlan } from '../../../lib/changes/runner/runner';
import type { SetupContext } from '../../../lib/changes/runner/step';
import { registeredParameters } from '../../../lib/cluster/state/group';
import { generate } from '../../../lib/commands/cli/generate';
import { setupPlan } from '../../../lib/commands/setup/plan';
import { readOptions } from '../../../lib/commands/setup/read-options';
import { newManifest } from '../../../lib/commands/setup/steps/data';
import { Journal } from '../../../lib/journal/journal';
import { Deadline } from '../../../lib/ocf/deadline';
import { parseCib } from '../../../lib/pacemaker/cib';
import { standardPaths, toSharedPaths } from '../../../lib/xcat/layout';
import { manifestFile } from '../../../lib/xcat/records/manifest';
import { machine } from '../agents/machine';
import { cibText, sectionOf, templates } from '../cluster/sources';
import { recordingReporter, sampleContext } from '../commands/setup/samples';
import { sourceTree } from '../support';
import { adminsLine, ownFiles, rootKey, sharedFiles, software } from './sample-node';
import { publicSurface } from './surface';

// Records the code that is checked out as a release: node build/js/test/unit/releases/record.js NAME

const [release] = process.argv.slice(2);
if (!release) throw new Error('give the name of the release');
const target = join(sourceTree, 'test', 'unit', 'releases', release);
mkdirSync(target, { recursive: true });

const requested = {
  directory: '/shared',
  ip: '10.0.0.100',
  nic: 'eth0',
  hostname: 'xcatmn',
  attach: 'symlink',
} as const;
const everything = {
  database: 'postgresql',
  netmask: '255.255.255.0',
  device: '/dev/sdb',
  fstype: 'xfs',
  mountOptions: 'noatime',
  prefer: 'mn1',
  ping: '10.0.0.254',
  fences: ['mn1=fence_ipmilan:ip=10.0.1.1', 'mn2=fence_ipmilan:ip=10.0.1.2'],
};
/** The steps that a simulated node can run. */
const steps = ['services', 'join'];
const finding = { state: 'todo', plan: [] } as const;
let registered = '';

function firstNode(): SetupContext {
  const options = readOptions(requested);
  return sampleContext('', {
    options,
    address: { nic: 'eth0', ip: requested.ip, prefix: 24, label: 'eth0:0' },
    ownAddresses: [{ nic: 'eth0', ip: '10.0.0.1', prefix: 24 }],
    attachments: toSharedPaths('/shared', standardPaths('sqlite')),
    journal: Journal.begin({ options, mode: 'create', node: 'mn1', set: 'set-1' }),
  });
}

test('record the public names and the registered resources', async () => {
  const generated = (more: object) => generate({ ...requested, ...more, format: 'cib', fencing: true, templates });
  registered = await generated({});
  writeFileSync(join(target, 'surface.txt'), `${(await publicSurface()).join('\n')}\n`);
  writeFileSync(join(target, 'resources.xml'), registered);
  writeFileSync(join(target, 'resources-full.xml'), await generated(everything));
});

test('record the files of an active node after its set-up', async (t) => {
  const parameters = registeredParameters(await parseCib(cibText(sectionOf(registered, 'resources')))) ?? {};
  const before: Record<string, string> = { ...ownFiles, ...rootKey, ...sharedFiles };
  const node = machine(t, { files: before, ...software });

  const context = firstNode();
  await manifestFile('/shared').write(newManifest(context), Deadline.in(60_000));
  const checked = setupPlan.filter(({ id }) => steps.includes(id)).map((step) => ({ step, finding }));
  await performPlan(checked, context, recordingReporter(), new AbortController().signal);

  appendFileSync('/etc/hosts', `${adminsLine}\n`);
  const success = { code: 0, reason: '' };
  t.same(await node.run(vip, 'start', parameters['xcat-vip']), success);
  t.same(await node.run(sharedData, 'start', parameters['xcat-shareddata']), success);
  t.same(await node.run(services, 'start', parameters['xcat-services']), success);

  const written = Object.entries(node.files()).filter(([path, text]) => before[path] !== text);
  writeFileSync(join(target, 'files.json'), `${JSON.stringify(Object.fromEntries(written.sort()), null, 2)}\n`);
});

test('record the journal of a set-up that was interrupted after its first change', async (t) => {
  const node = machine(t, { files: { ...ownFiles, ...sharedFiles }, ...software });
  const interrupt = new AbortController();
  const reporter = { ...recordingReporter(), end: () => interrupt.abort() };
  const checked = setupPlan.filter(({ id }) => id !== 'drbd' && id !== 'vip-free').map((step) => ({ step, finding }));
  await t.rejects(performPlan(checked, firstNode(), reporter, interrupt.signal), Interrupted);
  writeFileSync(join(target, 'journal-interrupted.json'), node.files()['/var/lib/xcatha/journal.json'] ?? '');
});
