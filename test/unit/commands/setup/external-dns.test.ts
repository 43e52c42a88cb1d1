import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { parametersFor } from '../../../../lib/cluster/configuration/resources';
import { setSelfCommand } from '../../../../lib/host/programs/self';
import { Deadline } from '../../../../lib/ocf/deadline';
import { savedStateDirectory } from '../../../../lib/resources/saved-state/saved-state';
import { compiledProgram } from '../../support';
import { options, sampleContext } from './samples';

const lib = '../../../../lib';

setSelfCommand(compiledProgram);

function replacing(module: string, members: object) {
  return { [`${lib}/${module}`]: { ...require(`${lib}/${module}`), ...members } };
}

/** The plan of the step "register" of a set-up or a restore, and the set_nameserver that its run registers. */
async function registration(t: Test, changes: object) {
  const plan = { changes: ['add group g-xcat'], kept: [] };
  let nameserver: string | undefined;
  const register = async (request) => {
    nameserver = parametersFor(request.options)['xcat-vip'].set_nameserver;
    return { plan };
  };
  const { setupOrRestorePlan } = t.mockRequire(
    `${lib}/commands/backup/restore/plan`,
    replacing('cluster/change/register', { planRegistration: async () => plan, register }),
  );
  const context = sampleContext('/var/journal', changes);
  const step = setupOrRestorePlan(context.options).steps.find(({ id }) => id === 'register');
  const checked = await step.check(context);
  await step.run({ context, note: async () => {}, say: () => {} });
  return { lines: checked.plan, nameserver };
}

test('with site.externaldns, the first registration leaves the resolver alone, and the plan says so', async (t) => {
  const { lines, nameserver } = await registration(t, { hasExternalDns: true });
  t.equal(nameserver, 'false');
  t.match(lines.join('\n'), /set_nameserver=false, because site\.externaldns is set/);
});

test('set_nameserver is not set without site.externaldns, nor on a registered group', async (t) => {
  for (const changes of [{ hasExternalDns: false }, { hasExternalDns: true, registered: true }])
    t.strictSame(await registration(t, changes), { lines: ['add group g-xcat'], nameserver: undefined });
});

test("a restore onto a new pair follows the restored site table, not the host's", async (t) => {
  const dump = (value: string) => ({ 'site.csv': `#key,value,comments,disable\n"externaldns","${value}",,\n` });
  const top = t.testdir({ external: dump('1'), own: dump('0') });
  const restoring = (name: string) => ({ ...options, restore: { path: join(top, name) } });
  t.equal((await registration(t, { options: restoring('external'), hasExternalDns: false })).nameserver, 'false');
  t.equal((await registration(t, { options: restoring('own'), hasExternalDns: true })).nameserver, undefined);
});

test("the shared data's site table decides once it is saved, and until then this node's", async (t) => {
  const directory = t.testdir();
  const { usesExternalDns } = t.mockRequire(
    `${lib}/commands/setup/preflight`,
    replacing('inspection/facts/local-xcat', { localSiteTable: async () => ({ externalDns: true }) }),
  );
  const host = { options: { ...options, directory }, deadline: Deadline.in(60_000), storage: { manifest: {} } };
  t.equal(await usesExternalDns({ ...host, storage: {} }), true, 'on the first node');
  const restoring = { ...host, options: { ...host.options, restore: { path: '/backup' } } };
  t.equal(await usesExternalDns(restoring), false, "not in a restore, which replaces this node's table");
  t.equal(await usesExternalDns(host), true, 'in a run that was interrupted before it saved the table');
  t.equal(await usesExternalDns({ ...host, relayed: { site: { master: '10.88.0.100' } } }), false, 'as relayed');
  mkdirSync(savedStateDirectory(directory), { recursive: true });
  writeFileSync(join(savedStateDirectory(directory), 'site.json'), '{"master":"10.88.0.100","externalDns":false}');
  t.equal(await usesExternalDns(host), false, 'on a later node');
});
