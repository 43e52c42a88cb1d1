import { setTimeout as sleep } from 'node:timers/promises';
import { waitUntil } from '../../lab/processes';
import { frozenDisk, psql, type Scene } from './causes';
import { daemons, limit, recovers, reports, setTiming, shell, watchCluster, watchful } from './pair';
import { begin, disturbsNothing, type Row } from './slowdowns';

// Rows about moves: one that meets a pause, and two mistakes in the shared data, against which a move would not help.

/** The storage pauses once for the stop, and once for the start. */
export const pausedMove: Row = async (t, scene) => {
  const { site, node } = scene;
  const target = site.other(node);
  await setTiming(scene, watchful);
  const staysCalm = watchCluster(t, scene);
  const cursor = /cursor: (.+)/.exec(await node.run(['journalctl', '--lines=0', '--show-cursor']))?.[1];
  const pause = async (meanwhile?: () => Promise<unknown>) => {
    const thaw = await begin(t, scene, frozenDisk);
    await meanwhile?.();
    await sleep(25_000);
    await thaw();
  };
  await pause(() => node.run(['crm_resource', '--resource=g-xcat', '--move', `--node=${target.name}`]));
  await waitUntil(() => site.holders().includes(target.name), limit.timeoutMs, `${target.name} has the address`);
  await pause();
  await site.waitActive(target.name, limit.timeoutMs);
  await target.run(['crm_resource', '--resource=g-xcat', '--clear']);
  await recovers(t, { ...scene, node: target });
  await staysCalm(target);
  const journal = await node.run(['journalctl', `--after-cursor=${cursor}`, '--output=cat', '_PID=1']);
  t.match(journal, /Stopped .*xcat/i, 'the journal has the stop');
  // The console server never gets more than 200 ms, and the real xCAT's consoles may need longer.
  t.strictSame(journal.match(/^(?!conserver).*(SIGKILL|9\/KILL).*$/gm), null, 'no daemon was killed');
};

export const postgresqlTypo: Row = async (t, scene) => {
  const { site, node } = scene;
  const [file, unit] = ['/etc/postgresql/15/main/postgresql.conf', site.names.postgresql.unit];
  await setTiming(scene, watchful);
  const [before, staysCalm] = [await daemons(scene), watchCluster(t, scene)];
  const line = (await node.readFile(file)).split('\n').length;
  const repair = () => shell(node, `sed -i '/= 1,000/d' ${file}; systemctl restart ${unit}`);
  t.not((await shell(node, `echo 'max_connections = 1,000' >>${file}; systemctl restart ${unit}`)).code, 0);
  await reports(t, node, new RegExp(`postgresql\\.conf\\D+${line}\\b`));
  await sleep(watchful.deepInterval * 2000);
  t.strictSame(site.holders(), [node.name], 'the management node stays');
  t.hasStrict(await repair(), { code: 0 }, 'the repair succeeds');
  await recovers(t, scene);
  await staysCalm(node);
  t.equal((await daemons(scene))[site.names.named], before[site.names.named], 'DNS was not restarted');
};

export const changedPassword: Row = (t, scene) =>
  disturbsNothing(t, scene, watchful, async () => {
    const { site, node } = scene;
    await setPassword(scene, 'another');
    await reports(t, node, /db-access/);
    await reports(t, node, new RegExp(`^readiness +a takeover by ${site.other(node).name} is blocked`, 'm'));
    const { code, stderr } = await node.exec(['xcatha-failover', '--deactivate'], limit);
    t.equal(code, 2, 'a move is refused');
    t.match(stderr, /password/, 'with the cause');
    await setPassword(scene, site.secret);
  });

function setPassword({ node }: Scene, password: string): Promise<string> {
  return node.run(psql, { input: `ALTER ROLE xcatadm PASSWORD '${password}'` });
}
