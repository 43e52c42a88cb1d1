import { type Test, test } from 'tap';
import type { Parameter } from '../../lib/ocf/parameters';
import { wholeSnapshot } from '../cluster/support/snapshots';
import { type AgentNode, agentDirectory, agentNode, ends, runtimes, succeeds } from './agent-node';
import { metadata, testersOn } from './ocf-tester';
import { defaultDeployment, type Subject, subjectsOn } from './subjects';

// The contract of every agent: OCF RA API 1.1, ocf-tester, and the shells that read the meta-data.

const subjects = subjectsOn(defaultDeployment);
const names = subjects.map(({ name }) => name);

/** Invalid values by parameter type, and below by parameter name. */
const badByType: Readonly<Record<Exclude<Parameter['type'], 'string' | 'list'>, readonly string[]>> = {
  boolean: ['maybe', '2', 'tru'],
  integer: ['-1', '1.5', 'many', '1e3', '12345678901'],
  duration: ['soon', '-1s', '1.5s', '3 weeks'],
};
const badByName: Readonly<Record<string, readonly string[]>> = {
  ip: [
    ...['10.88.0.256', 'xcatmn', '10.88.0.0/24', '127.0.0.1', '224.0.0.1', '0.0.0.0', '10.88.0', '10.88.0.1 10.88.0.2'],
    ...['fd00::1::2', 'fe80::1', 'fe80::1%eth0', '::ffff:10.88.0.100', 'ff02::1', '::', '::1'],
  ],
  cidr_netmask: ['33', '64', '0', '-1', '255.0.255.0', 'x'],
  nic: ['a b', 'eth0:twelveletter', 'x'.repeat(128), '../eth0', 'eth0:', '$(reboot)'],
  hostname: ['a_b', '-a', 'a..b', 'x'.repeat(65), '10.0.0.1', 'a;b'],
  hosts_entry: ['a_b', '-a', 'a..b', 'x'.repeat(65), '10.0.0.1', 'a;b'],
  directory: ['relative', '/', '/a//b', '/a/../b', '/a b'],
  device: ['relative', 'UUID=x'],
  links: ['relative', '/a /a', '/a /a/b', '/', '/a/../b'],
  shares: ['relative', '/a /a', '/a /a/b', '/', '/a/../b'],
  services: ['frobd', 'xcatd,frobd', 'XCATD', 'conserver,goconserver'],
  except: ['frobd', 'XCATD', '-ntp'],
  critical: ['frobd'],
  unit: ['mariadb.service', 'a b', 'a/b', 'a;b'],
};

const lab = agentNode('contract', { setUp: true });

for (const runtime of runtimes) {
  test(`built for ${runtime}`, async (t) => {
    const agents = await lab;
    await agents.install(runtime);
    // The shells' output and the validation of values do not depend on the build.
    const isUsual = runtime === 'bun';
    for (const subject of isUsual ? subjects : []) {
      await t.test(`${subject.name}: its meta-data is valid and shown by the shells`, (t) =>
        metadata(t, agents.node, subject),
      );
    }
    // Taken only now, because the shells create files in /root.
    const before = await wholeSnapshot(agents.node);
    for (const subject of subjects) {
      if (isUsual)
        await t.test(`${subject.name}: invalid parameters are refused`, (t) => badParameters(t, agents, subject));
      await t.test(
        `${subject.name}: unsupported actions and unprivileged users are refused, and the working directory is ignored`,
        (t) => callers(t, agents, subject),
      );
    }
    t.equal(await wholeSnapshot(agents.node), before, 'none of it has changed the node');
    // ocf-tester checks the actions' return codes, which do not depend on the build either.
    if (isUsual) await testersOn(t, agents, defaultDeployment, names);
  });
}

/** Tries each invalid value of each parameter, and omits each required one. */
function badTexts({ definition, good }: Subject): [parameter: string, text: string][] {
  return Object.entries(definition.parameters).flatMap(([name, row]) => {
    const byType = row.type === 'string' || row.type === 'list' ? [] : badByType[row.type];
    const choices = row.oneOf ? ['nonesuch', row.oneOf[0]?.toUpperCase() ?? ''] : [];
    const texts = [...byType, ...choices, ...(badByName[name] ?? [])];
    if (texts.length === 0) throw new Error(`parameter ${name} has no bad text in this test`);
    const missing = row.required ? [''] : [];
    return [...texts, ...missing, `${good[name] ?? row.default ?? 'x'}\nx`].map((text): [string, string] => [
      name,
      text,
    ]);
  });
}

async function badParameters(t: Test, agents: AgentNode, subject: Subject): Promise<void> {
  const { name, good } = subject;
  const seen = new Set<string>();
  for (const [parameter, text] of badTexts(subject)) {
    const parameters = { ...good, [parameter]: text };
    const what = `${parameter}=${JSON.stringify(text)}`;
    const validated = await agents.call(name, 'validate-all', parameters);
    t.match(validated.stdout, /^ERROR: parameter .*\n$/, `${what}: validate-all`);
    // All actions share one validator, so the other actions get only one invalid value per parameter. They ignore an invalid reloadable
    // parameter: a probe finds the resource stopped.
    const isIgnored = subject.definition.parameters[parameter]?.reloadable === true;
    if (isIgnored && !seen.has(parameter)) {
      ends(t, await agents.call(name, 'monitor', parameters), 7, undefined, `${what}: probe`);
    }
    const others =
      isIgnored || seen.has(parameter)
        ? {}
        : {
            start: await agents.call(name, 'start', parameters),
            monitor: await agents.monitor(name, parameters),
            probe: await agents.call(name, 'monitor', parameters),
          };
    seen.add(parameter);
    for (const [action, outcome] of Object.entries({ 'validate-all': validated, ...others })) {
      ends(t, outcome, 6, 'bad-parameter', `${what}: ${action}`);
      t.match(outcome.reason, `parameter ${parameter}`, 'the parameter is named');
    }
  }
  succeeds(t, await agents.call(name, 'validate-all', good), 'validate-all of good ones is silent');
}

async function callers(t: Test, agents: AgentNode, { name, good }: Subject): Promise<void> {
  const { node } = agents;
  for (const action of ['promote', 'demote', 'notify', 'reload', 'migrate_to', 'START', '']) {
    const { code, stdout } = await agents.call(name, action, good);
    t.strictSame([code, stdout], [3, ''], `action ${JSON.stringify(action)}`);
  }
  for (const action of ['start', 'stop', 'monitor']) {
    ends(t, await agents.call(name, action, good, { user: 'nobody' }), 4, 'not-root', `${action} by nobody`);
  }
  const nobody = await agents.call(name, 'meta-data', {}, { user: 'nobody' });
  t.strictSame([nobody.code, nobody.stderr], [0, ''], 'meta-data by nobody');
  succeeds(t, await agents.call(name, 'validate-all', good, { user: 'nobody' }), 'validate-all by nobody');
  // Files in the current directory must not be able to set parameters or run code.
  await node.writeFile(
    '/run/trap/.env',
    'OCF_RESKEY_ip=10.88.0.999\nOCF_RESKEY_directory=relative\nOCF_RESKEY_database=x\n',
  );
  await node.writeFile('/run/trap/bunfig.toml', 'preload = ["./evil.js"]\n');
  await node.writeFile('/run/trap/evil.js', 'process.exit(99)\n');
  await node.writeFile('/run/trap/package.json', '{ "type": "module" }\n');
  const assignments = Object.entries(good).map(([parameter, value]) => `OCF_RESKEY_${parameter}=${value}`);
  const script = 'cd /run/trap && exec "$0" validate-all';
  const trapped = await node.exec(['env', '-i', ...assignments, 'sh', '-c', script, `${agentDirectory}/${name}`]);
  t.strictSame(
    { code: trapped.code, stdout: trapped.stdout, stderr: trapped.stderr },
    { code: 0, stdout: '', stderr: '' },
    'nothing is read from the current directory',
  );
}
