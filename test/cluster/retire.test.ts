import { type Test, teardown, test } from 'tap';
import { waitIdle } from '../bench/idle';
import { type LabNode, secondNetwork } from '../lab';
import { addOwnResources, liveIn } from './sites/hand-edited';
import { firstSurvey, type Survey, survey } from './sites/survey';
import { check } from './support/check-results';
import { mainPid } from './support/main-pid';
import { Site } from './support/site';

// A lived-in pair adds paths, units and an address, and retires them again.

const limit = { timeoutMs: 600_000 };
const { vip: address } = secondNetwork;
const [spool, key] = ['/var/spool/jobd', '/etc/jobd.key'];
const retired = ['--share', spool, '--share', key, '--unit', 'jobd', '--unit', 'web'];
const added = [...retired, '--unit', 'stays', '--extra-vip', `${address},eth1,xcatmn-b`];
const retire = ['xcatha-setup', 'retire', ...retired, '--extra-vip', address, '--yes'];
const unitFiles = '/etc/systemd/system';

let site: Site;
let active: LabNode;
let passive: LabNode;
let before: Survey;
let plain: string;
let pid: string;

teardown(() => site?.lab.down());

const sh = (node: LabNode, script: string) => site.xcat(node, 'sh', '-ec', script);
const states = (node: LabNode, ...units: string[]) =>
  sh(
    node,
    `echo $(for unit in ${units.join(' ')}; do systemctl is-enabled $unit || :; systemctl is-active $unit || :; done)`,
  );
const configuration = () => active.run(['cibadmin', '--query', '--scope', 'configuration']);

/** The server addresses that a node in the second network gets. */
function secondNetworkSnapshot(): Promise<string> {
  return sh(
    active,
    `lsdef cn3 -i xcatmaster; grep -rh '10\\.89\\.0\\.' /tftpboot/pxelinux.cfg | sort
    grep '10\\.89\\.0\\.' /etc/dhcp/dhcpd.conf | grep -v server-identifier
    dig +short @${site.lab.vip} xcatmn-b.${site.lab.domain}; ip -o address | grep -c ' ${address}/' || :`,
  );
}

/** The steps that write to the journal a third time, for their undo. */
const noting = ['copy', 'references', 'services', 'stop', 'last-copy'].map((name) => `retire-${name}`);

/** Kills the run after a step has finished, but before the journal records that. */
async function killAtEndOf(t: Test, id: string): Promise<void> {
  const { steps } = JSON.parse(await active.run([...retire, '--dry-run', '--json'], limit));
  const ids: string[] = steps.filter(({ state }) => state === 'todo').map((step) => step.id);
  const writes = ids.slice(0, ids.indexOf(id) + 1).reduce((sum, one) => sum + (noting.includes(one) ? 3 : 2), 0);
  const tracer = [
    'strace',
    '-o',
    '/dev/null',
    '-P',
    '/var/lib/xcatha/.journal.json.xcatha-new',
    '-e',
    'trace=/^rename',
  ];
  const { stdout, stderr } = await active.exec(
    [...tracer, '-e', `inject=/^rename:signal=KILL:when=${writes}`, ...retire],
    limit,
  );
  const { entries } = JSON.parse(await active.readFile('/var/lib/xcatha/journal.json'));
  t.match(entries.at(-1), { step: id, state: 'begun' }, `killed at the end of ${id}`, { stdout, stderr });
}

async function findingsOf(node: LabNode): Promise<string[]> {
  const about = /^(setup-|data-|extra-vips|site-units|group-|storage-)/;
  return (await check(node))
    .filter(({ id, state }) => about.test(id) && !/^(ok|skipped)$/.test(state))
    .map(({ id, evidence }) => `${id}: ${evidence}`);
}

test('a production site with a node in a second network is set up as a pair', async (t) => {
  site = await Site.fresh('retire', (line) => t.comment(line), { secondNetwork: true, words: ['--prefer', 'mn1'] });
  [active, passive] = [site.lab.node('mn1'), site.lab.node('mn2')];
  await sh(active, 'mkdef cn3 groups=all,far ip=10.89.0.13 mac=52:54:00:00:00:13 netboot=pxe arch=x86_64');
  await liveIn(site, active, 'cn1,cn3');
  await addOwnResources(active);
  for (const node of site.lab.nodes) {
    const service = '[Service]\nExecStart=sleep infinity\n[Install]\nWantedBy=multi-user.target\n';
    for (const name of ['jobd', 'web', 'stays']) await node.writeFile(`${unitFiles}/${name}.service`, service, 0o644);
    const socket = '[Socket]\nListenStream=8088\n[Install]\nWantedBy=sockets.target\n';
    await node.writeFile(`${unitFiles}/web.socket`, socket, 0o644);
    await sh(
      node,
      `mkdir ${spool}; hostname > ${spool}/old; hostname > ${key}; systemctl enable --now jobd web.socket`,
    );
    await site.setUp(node.name);
  }
  await site.waitActive('mn1');
  await waitIdle(site);
  before = await firstSurvey(t, site, active, site.lab.vip);
  plain = await secondNetworkSnapshot();
  pid = await mainPid(active, 'xcatd');
});

test('paths, units and an address are added to the pair', async (t) => {
  for (const node of [active, passive]) await node.run(['xcatha-setup', ...added, '--yes'], limit);
  await waitIdle(site);
  await sh(active, `rm ${spool}/old; echo new > ${spool}/new; echo new > ${key}`);
  t.match(await secondNetworkSnapshot(), new RegExp(`xcatmaster=${address}[^]*XCAT=${address}[^]*\n${address}\n1\n$`));
});

test('invalid retire requests are refused, and nothing changes', async (t) => {
  const found = await configuration();
  const refused = async (node: LabNode, words: string[], stderr: RegExp) =>
    t.match(await node.exec(['xcatha-setup', 'retire', ...words, '--yes'], limit), { code: 2, stderr }, String(stderr));
  await active.writeFile('/etc/xcatha.conf', `share = ${spool}/\nunit = stays\nextra-vip = ${address},eth1\n`, 0o644);
  await refused(active, [], /specify what to retire/);
  await refused(
    active,
    ['--unit', 'jobd', '--share', '/install'],
    /no --share "\/install"; it has .*\/var\/spool\/jobd/,
  );
  await refused(active, ['--extra-vip', site.lab.vip], /no --extra-vip/);
  await refused(passive, retired, /on the active node, mn1/);
  await sh(active, `systemd-run --unit=stranger -p WorkingDirectory=${spool} sleep infinity`);
  await refused(active, retired, /sleep \(\d+\) uses \/var\/spool\/jobd/);
  await sh(active, 'systemctl stop stranger');
  const { stdout, stderr } = await active.exec([...retire, '--dry-run'], limit);
  t.comment(stderr + stdout);
  t.match(stdout, /delete the resource xcat-unit-jobd/);
  t.same(stderr.match(/xcatha\.conf line \d/g), ['xcatha.conf line 1', 'xcatha.conf line 3']);
  t.match(stderr, /cn3 boots from a host's own address/);
  await active.run(['rm', '/etc/xcatha.conf']);
  t.equal(await configuration(), found);
});

test('a run that is killed before it has changed the cluster is rolled back', async (t) => {
  const found = await secondNetworkSnapshot();
  await killAtEndOf(t, 'retire-last-copy');
  t.match(await active.exec(['xcatha-setup'], limit), { code: 2, stderr: /continue it:\n +xcatha-setup retire\n/ });
  await active.run(['xcatha-setup', 'rollback', '--yes'], limit);
  await waitIdle(site);
  t.equal(await secondNetworkSnapshot(), found);
  t.equal(await states(active, 'jobd', 'stays'), 'disabled active disabled active\n');
  t.equal(await sh(active, `mountpoint -q ${spool}; ls -d ${spool}* ${key}*`), `${key}\n${spool}\n`);
});

test('a retire run that is killed at each step in turn completes without restarting the group', async (t) => {
  const writer = `n=0; until [ -e /run/enough ]; do n=$((n+1)); : > ${spool}/job$n; echo $n > /run/count; sleep 0.05; done`;
  await active.writeFile('/root/writer', writer);
  await active.run(['systemd-run', '--unit=writer', 'sh', '/root/writer']);
  for (const step of ['copy', 'references', 'services', 'stop', 'cluster']) await killAtEndOf(t, `retire-${step}`);
  t.match(await active.exec(['xcatha-setup', 'rollback', '--yes'], limit), {
    code: 2,
    stderr: /can no longer be rolled back/,
  });
  for (const step of ['paths', 'units', 'start', 'records']) await killAtEndOf(t, `retire-${step}`);
  t.comment(await active.run(['xcatha-setup', 'retire', '--yes'], limit));
  await sh(active, 'touch /run/enough; while systemctl --quiet is-active writer; do sleep 0.1; done');
  await waitIdle(site);
  t.equal(await sh(active, `ls ${spool} | grep -c job`), await active.readFile('/run/count'), 'no write is lost');
  t.equal(await sh(active, `rm ${spool}/job*; cat ${spool}/* ${key} ${key}.xcatha-before`), 'new\nnew\nmn1\n');
  t.notMatch(await active.readFile('/proc/1/mountinfo'), 'jobd');
  t.equal(await states(active, 'jobd', 'web.socket', 'stays'), 'enabled active enabled active disabled active\n');
  t.equal(await mainPid(active, 'xcatd'), pid);
  t.equal(await secondNetworkSnapshot(), plain);
  const places = `/etc/bind /etc/dhcp /etc/ssh /var/lib/dhcp/dhcpd.leases /tftpboot ${site.directory}/.xcatha/nodes /etc/hosts`;
  t.equal(await sh(active, `grep -rlIF ${address} --exclude='db.*' ${places} || :`), '');
  t.notMatch(await sh(active, 'tabdump networks; tabdump noderes; tabdump bootparams'), address);
  t.strictSame(await survey(site, active, site.lab.vip), before, "the site's services and data are unchanged");
});

test('check warns until the other host also has the retired data', async (t) => {
  t.match(await findingsOf(passive), [
    /^data-retired: mn2 still has its old content of \/var\/spool\/jobd and \/etc\/jobd.key$/,
  ]);
  t.match(await passive.exec(['xcatha-setup', 'remove', '--dry-run'], limit), { code: 2 });
  const result = JSON.parse(await passive.run([...retire, '--json'], limit));
  t.match(result, { node: 'mn2', changed: true, error: null });
  t.equal(await sh(passive, `cat ${spool}/new ${key} ${spool}.xcatha-before/old`), 'new\nnew\nmn2\n');
  t.equal(await states(passive, 'jobd', 'web.socket'), 'disabled inactive disabled inactive\n');
  t.notMatch(await configuration(), /jobd|web|retired|10\.89/);
  t.same(await findingsOf(active), []);
  for (const node of [active, passive]) {
    t.equal(await node.run(['find', unitFiles, '-name', 'web.*.d']), '');
    t.match(await node.run(retire, limit), /^nothing to do/);
    t.notMatch(await node.run(['xcatha-setup', '--dry-run'], limit), '[to do]');
  }
});

test('a path can be shared again; a backup, a move and a removal ignore retired paths', async (t) => {
  await active.run(['xcatha-setup', '--share', key, '--yes'], limit);
  await sh(active, `echo newer > ${key}; echo local > ${spool}/new`);
  t.comment(await active.run(['xcatha-setup', 'retire', '--share', key, '--yes'], limit));
  await active.run(['xcatha-setup', 'backup', '/root/backups'], limit);
  t.notMatch(await sh(active, 'cat /root/backups/*/*.json'), new RegExp(`jobd|${address}`));
  await passive.run(['xcatha-failover', '--activate'], limit);
  await waitIdle(site);
  t.match(await passive.exec(['xcatha-setup', 'remove', '--yes'], limit), {
    code: 2,
    stderr: /old content .*\n +xcatha-setup retire(.*\\\n)*.* --share \/etc\/jobd.key/,
  });
  await passive.run(retire, limit);
  for (const node of [passive, active]) await node.run(['xcatha-setup', 'remove', '--yes'], limit);
  t.equal(await sh(passive, `cat ${key} ${spool}/new`), 'newer\nnew\n');
  t.equal(await sh(active, `cat ${key} ${spool}/new`), 'newer\nlocal\n');
  t.equal(await states(active, 'jobd'), 'enabled active\n');
  t.equal(await states(passive, 'jobd', 'stays'), 'disabled inactive enabled active\n');
});
