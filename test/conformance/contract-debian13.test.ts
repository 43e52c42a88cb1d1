import { test } from 'tap';
import { agentNode, setUpAnew, setupWords, sharedDirectory, succeeds } from './agent-node';
import { metadata, testersOn } from './ocf-tester';
import { type Deployment, defaultDeployment, subjectsOn } from './subjects';

// The OCF contract with Debian 13's ocf-tester, schemas, shells and PostgreSQL. Parameter validation is not repeated here.

const lab = agentNode('contract-debian13', { setUp: true, clusterStays: true, profile: 'debian13' });
const onPostgresql: Deployment = { engine: 'postgresql', attach: 'bind', directory: `${sharedDirectory}-postgresql` };

test('on SQLite, the agents have valid meta-data and pass ocf-tester', async (t) => {
  const agents = await lab;
  const deployment: Deployment = { ...defaultDeployment, attach: 'bind' };
  const subjects = subjectsOn(deployment);
  for (const subject of subjects) {
    await t.test(`${subject.name}: its meta-data is valid and shown by the shells`, (t) =>
      metadata(t, agents.node, subject),
    );
  }
  await testersOn(
    t,
    agents,
    deployment,
    subjects.map(({ name }) => name),
  );
});

test('on PostgreSQL, the agents that depend on the database pass ocf-tester', async (t) => {
  const agents = await lab;
  await setUpAnew(agents, onPostgresql.directory, 'postgresql');
  await testersOn(t, agents, onPostgresql, ['xcat-shareddata', 'xcat-db', 'xcat-services']);
});

// The agents find the units and paths by probing. The set-up and the log each report the assumptions once.
test('on an unknown distribution, the agents work and the assumptions are logged once', async (t) => {
  const agents = await lab;
  const { node } = agents;
  const { directory, engine } = onPostgresql;
  const said = async () => {
    const log = await node.exec(['grep', '-c', 'frobix 7 is unknown to xcatha', '/var/log/pacemaker/pacemaker.log']);
    return log.stdout.trim();
  };
  await node.run(['mv', '/etc/os-release', '/etc/os-release.kept']);
  await node.writeFile('/etc/os-release', 'ID=frobix\nVERSION_ID=7\n');
  const setup = await node.exec([...setupWords(agents.lab, directory, engine), '--dry-run']);
  t.equal(setup.code, 0, setup.stderr);
  const assumed = /^xcatha-setup: warning: distribution frobix 7 is unknown to xcatha.*named is unit named.*$/m;
  t.match(setup.stderr, assumed, 'the set-up says what it assumes');
  t.match(setup.stderr, 'PostgreSQL would be in /var/lib/postgresql and /etc/postgresql');
  t.equal(await said(), '0');
  // mn2 is not set up, so its own xCAT is still running.
  const other = agents.lab.node('mn2');
  if (other.hasPower()) await other.run(['systemctl', 'stop', 'xcatd']);
  for (const { name, good } of subjectsOn(onPostgresql)) {
    succeeds(t, await agents.call(name, 'start', good, { timeoutMs: 600_000 }), `${name} starts`);
    if (name === 'xcat-shareddata') succeeds(t, await agents.call(name, 'start', good), 'and once more');
    succeeds(t, await agents.monitor(name, good, 10), `${name} is well`);
  }
  t.equal(await said(), '1', 'the log says it once');
  for (const { name, good } of subjectsOn(onPostgresql).toReversed()) {
    succeeds(t, await agents.call(name, 'stop', good, { timeoutMs: 300_000 }), `${name} stops`);
  }
  await node.run(['mv', '/etc/os-release.kept', '/etc/os-release']);
});
