import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-services';
import { agent as sharedData } from '../../../agents/xcat-shareddata';
import { identityOf } from '../../../lib/host/programs/processes';
import { Deadline } from '../../../lib/ocf/deadline';
import { type StartedState, startedState, updateStartedState } from '../../../lib/resources/services/started-services';
import { prepareForCommand } from '../../../lib/resources/services/xcatd/before-command';
import { flushHookFile } from '../../../lib/resources/services/xcatd/flush-hook';
import { xcatdPsTitles } from '../../../lib/resources/services/xcatd/service';
import { type Machine, type MachineOptions, machine } from './machine';

// xcatd never runs on a host that lacks the management node's names and keys, unless it refuses the commands that need them.

const success = { code: 0, reason: '' };
const manifest = { layout: 1, set: 'our-set', database: 'sqlite', xcatVersion: '2.17', paths: ['/etc/xcat'] };
const nodeLine = '10.0.0.11 node1 node1.cluster ';
const savedHosts = '/shared/.xcatha/luggage/hosts.json';
const savedKey = { private: 'shared key\n', public: 'ssh-rsa SHARED root@mn2\n' };
const firstStart = {
  '/etc/hosts': '127.0.0.1 localhost\n',
  '/root/.ssh/id_rsa': 'own key\n',
  '/root/.ssh/id_rsa.pub': 'ssh-rsa OWN root@mn1\n',
  '/etc/ssh/ssh_config.d/site.conf': '',
  '/install/postscripts/_ssh/authorized_keys': savedKey.public,
  '/opt/xcat/lib/perl/xCAT_schema/samples/Sample.pm': '',
  '/var/lib/xcatha/set.json': '{"set":"our-set"}',
  '/shared/.xcatha/manifest.json': JSON.stringify(manifest),
  '/shared/.xcatha/luggage/site.json': '{"master":"10.0.0.1","domain":"cluster"}',
  '/shared/.xcatha/luggage/root-keys.json': JSON.stringify({ id_rsa: savedKey }),
  '/shared/etc/xcat/site.sqlite': '',
};
const takeover = { ...firstStart, [savedHosts]: JSON.stringify([nodeLine]) };
const tables: Readonly<Record<string, string>> = {
  site: '#key,value\nmaster,10.0.0.1\nxcatdport,3001\nxcatiport,3002\ndomain,cluster\n',
  nodelist: '#node,groups\nnode1,all\n',
};

/** A node that has the data. `seen` gets its names and key whenever xcatd is started or stopped. */
async function node(
  t: Test,
  files: MachineOptions['files'],
  programs: MachineOptions['programs'] = {},
  simulatedTime = false,
) {
  const seen: { hosts: string; key: string }[] = [];
  const answer = (output: () => string) => (_args, _input, env) =>
    env.XCATBYPASS || mn1.systemd.running().includes('xcatd') ? output() : { code: 111 };
  const mn1: Machine = machine(t, {
    files,
    simulatedTime,
    units: { xcatd: { processes: xcatdPsTitles, ports: [3001, 3002] } },
    programs: {
      lsxcatd: answer(() => 'dbengine=SQLite\n'),
      tabdump: (args, ...rest) => answer(() => tables[args[0]])(args, ...rest),
      makehosts: answer(() => {
        appendFileSync('/etc/hosts', `${nodeLine}\n`);
        return '';
      }),
      systemctl: (args, ...rest) => {
        if (['start', 'stop'].includes(args[0]) && args.includes('xcatd.service'))
          seen.push({ hosts: readFileSync('/etc/hosts', 'utf8'), key: readFileSync('/root/.ssh/id_rsa', 'utf8') });
        return mn1.systemd.systemctl(args, ...rest);
      },
      ...programs,
    },
  });
  t.strictSame(await mn1.run(sharedData, 'start', { directory: '/shared', links: '/etc/xcat' }), success);
  const run = (action: 'start' | 'stop' | 'monitor', regenerate = 'auto') =>
    mn1.run(agent, action, { services: 'xcatd', regenerate });
  return { mn1, run, seen };
}

const wanted = '<resource id="xcat-network" role="Stopped" managed="true"/>';

const refusedCommands = () => /^# Refused commands: (.*)$/m.exec(readFileSync(flushHookFile, 'utf8'))[1].split(' ');
const refusesCommands = () => refusedCommands().includes('xdsh');

for (const [situation, files, regenerate] of [
  ['a takeover', takeover, 'auto'],
  ['a takeover with regenerate=always', { ...takeover, [savedHosts]: '[]' }, 'always'],
  ['the first start, which runs makehosts', firstStart, 'auto'],
  ['a host that has another address for a node', { ...takeover, '/etc/hosts': '10.0.0.99 node1\n' }, 'auto'],
] as const) {
  test(`the names and the key are there before xcatd starts, and until it has stopped: ${situation}`, async (t) => {
    const { run, seen } = await node(t, files);
    t.strictSame(await run('start', regenerate), success);
    t.notOk(refusesCommands());
    t.strictSame(await run('stop'), success);
    const ready = { lines: [nodeLine], key: savedKey.private };
    const found = seen.map(({ hosts, key }) => ({ lines: hosts.match(/^[^#\n]* node1\b.*$/gm), key }));
    t.strictSame(found, [ready, ready]);
    t.equal(readFileSync('/etc/hosts', 'utf8'), files['/etc/hosts']);
  });
}

test('a takeover restores the names and the key without any command of xCAT', async (t) => {
  const early: string[] = [];
  const note = (output: string) => (args: readonly string[]) => {
    if (seen.length === 0) early.push(args.join(' '));
    return output;
  };
  const { run, seen } = await node(t, takeover, { tabdump: note(tables.site), makehosts: note('') });
  t.strictSame([await run('start'), early], [success, []]);
});

test('if the database answers only later, the first start runs makehosts then, and xcatd refuses commands until it has', async (t) => {
  const refusals: boolean[] = [];
  const { mn1, run, seen } = await node(t, firstStart, {
    // Without its database, xCAT prints an empty table and succeeds.
    tabdump: ([table]) => (seen.length > 0 ? tables[table] : '#key,value\n'),
    lsxcatd: () => {
      refusals.push(refusesCommands());
      t.notOk(savedHosts in mn1.files(), 'no incomplete list of names is saved');
      return 'dbengine=SQLite\n';
    },
  });
  t.strictSame([await run('start'), await run('monitor')], [success, success]);
  t.strictSame([...refusals, refusesCommands()], [true, false]);
  t.match(mn1.files()[savedHosts], nodeLine);
});

test("a node's old address does not win because the list of nodes could not be read at first", async (t) => {
  const { run, seen } = await node(
    t,
    { ...takeover, '/etc/hosts': '10.0.0.99 node1\n' },
    { tabdump: ([table]) => (seen.length > 0 ? tables[table] : { code: 1 }) },
  );
  t.strictSame(await run('start'), success);
  t.strictSame(readFileSync('/etc/hosts', 'utf8').match(/^[^#\n]* node1\b.*$/gm), [nodeLine]);
});

for (const [what, change] of [
  ['names in /etc/hosts', 'write /var/lib/xcatha/hosts-before.json'],
  ["root's ssh key", 'write /var/lib/xcatha/ssh-before.json'],
]) {
  test(`if the start cannot restore ${what}, xcatd refuses commands until a start can`, async (t) => {
    const { mn1, run } = await node(t, takeover);
    mn1.refuse(change);
    t.strictSame(await run('start'), success);
    t.match(await run('monitor'), { code: 190, reason: `[luggage-lost] could not be restored on this node: ${what}` });
    t.ok(refusesCommands());
    t.equal(refusedCommands().includes('makedns'), what.startsWith('names'), 'makedns needs no key');
    t.equal(refusedCommands().includes('nodeimport'), what.startsWith('names'), 'nodeimport runs makedns');
    t.equal(refusedCommands().includes('mknb'), !what.startsWith('names'), 'mknb needs only the key');
    mn1.refuse(undefined);
    t.strictSame([await run('start'), await run('monitor')], [success, success]);
    t.notOk(refusesCommands());
  });
}

test('without the module that refuses commands, xcatd starts only on a host that has the names and the key', async (t) => {
  const { mn1, run, seen } = await node(t, takeover);
  mn1.refuse(`write ${flushHookFile}`);
  t.strictSame([await run('start'), await run('stop')], [success, success]);

  seen.length = 0;
  mn1.refuse(`write ${flushHookFile}`, 'write /var/lib/xcatha/hosts-before.json');
  t.match(await run('start'), { code: 1, reason: /^\[luggage-lost\] this node lacks names in \/etc\/hosts: / });
  t.strictSame(seen, []);
  t.strictSame(await run('stop'), success);
});

test('on a full disk, xcatd starts with a module in memory that refuses commands, and the stop removes it', async (t) => {
  const { mn1, run, seen } = await node(t, takeover, {
    cp: (args) => void mkdirSync(args.at(-1)),
    // A link stands for the mount.
    mount: (args) => {
      renameSync(args.at(-1), '/run/covered');
      symlinkSync(args.at(-2), args.at(-1));
      return '';
    },
    umount: (args) => {
      unlinkSync(args.at(-1));
      renameSync('/run/covered', args.at(-1));
      return '';
    },
  });
  const records = ['hosts', 'ssh'].map((name) => `write /var/lib/xcatha/${name}-before.json`);
  mn1.refuse(`write ${flushHookFile}`, ...records);
  t.strictSame([await run('start'), seen.length], [success, 1]);
  t.match(await run('monitor'), { code: 190, reason: '[luggage-lost]' });
  t.ok(refusedCommands().includes('makedns'));
  mn1.refuse(`write ${flushHookFile}`);
  t.strictSame([await run('start'), refusesCommands()], [success, false]);
  t.strictSame(await run('stop'), success);
  t.strictSame([flushHookFile, '/run/covered', '/run/xcatha-modules'].filter(existsSync), []);
});

test('if only the key fails, the second try leaves /etc/hosts alone', async (t) => {
  const { mn1, run } = await node(t, takeover);
  mn1.refuse('write /var/lib/xcatha/ssh-before.json');
  t.strictSame(await run('start', 'always'), success);
  const repeated = mn1.changes().filter((change) => /^makehosts|^systemctl start xcatd|ssh-before/.test(change));
  t.match(repeated.join(), /ssh-before.json,makehosts,systemctl start xcatd.service,[^,]*ssh-before.json$/);
});

test('a file in the way of the key makes xcatd refuse the commands that log in', async (t) => {
  const { run } = await node(t, { ...takeover, '/root/.ssh/.id_rsa.xcatha-local': 'earlier' });
  t.strictSame(await run('start'), success);
  t.match(await run('monitor'), { code: 190, reason: /root's ssh key: .* is in the way/ });
  t.strictSame(refusedCommands(), ['mknb', 'xdsh', 'xdcp', 'updatenode', 'imgcapture', 'snmove']);
});

for (const [master, isRun] of [
  ['10.0.0.1', true],
  ['10.9.9.9', false],
] as const) {
  test(`makehosts runs only if site.master is the virtual address: ${master}`, async (t) => {
    const tabdump = ([table]) => tables[table].replace('10.0.0.1', master);
    const record = { '/shared/.xcatha/nodes/mn1.json': '{"node":"mn1","ip":"10.0.0.1"}' };
    const { mn1, run } = await node(t, { ...takeover, ...record }, { tabdump });
    t.strictSame(await run('start', 'always'), success);
    t.equal(mn1.changes().includes('makehosts'), isRun);
    t.match(readFileSync('/etc/hosts', 'utf8'), 'node1');
  });
}

/** A node on which xcat-services has started before xcat-network, as when Pacemaker runs one action at a time. */
async function nodeWithoutNetwork(t: Test, parameters = { except: 'network' }, inCluster = wanted) {
  const crm_mon = () => `<pacemaker-result><resources>${inCluster}</resources></pacemaker-result>`;
  const { mn1 } = await node(t, takeover, { crm_mon }, true);
  if (inCluster !== null) mn1.systemd.begin('/usr/sbin/pacemakerd', 777);
  t.strictSame(await mn1.run(agent, 'start', parameters), success);
  // The simulated processes began 2000 s after the boot.
  writeFileSync('/proc/uptime', '2003.00 900.00\n');
  /** Stores the state that a start of xcat-network has, or leaves when it has ended. */
  const network = (state: Partial<StartedState>) => {
    const own = startedState.recall('xcat-services');
    const asked = { names: ['named'], areRequired: false } as const;
    startedState.remember('xcat-network', { ...own, asked, services: [], hostsRestored: false, ...state });
  };
  return { mn1, network };
}

/** Begins what xcatd runs before makedns and makedhcp. Returns a function that tells whether that still waits some seconds later. */
function beginCommand(t: Test): (seconds?: number) => Promise<boolean> {
  let isWaiting = true;
  void prepareForCommand(t.comment).then(() => {
    isWaiting = false;
  });
  return async (seconds = 5) => {
    await Deadline.in(seconds * 1000).sleep(seconds * 1000);
    return isWaiting;
  };
}

test('makedns and makedhcp wait for a start of xcat-network that has not begun or not ended', async (t) => {
  const { network } = await nodeWithoutNetwork(t);
  const waits = beginCommand(t);
  t.ok(await waits(), 'it has not begun');
  network({ starter: identityOf(process.pid) });
  t.ok(await waits(), 'it runs');
  network({ starter: undefined });
  t.notOk(await waits());
});

test('makedns and makedhcp do not wait for the rest of a start once DNS runs', async (t) => {
  const { network } = await nodeWithoutNetwork(t);
  // The unit of xcatd is the only one with processes here.
  network({ starter: identityOf(process.pid), services: [{ name: 'named', units: ['xcatd'] }] });
  t.notOk(await beginCommand(t)());
});

test('the makedns and makedhcp of a start do not wait for it', async (t) => {
  const { network } = await nodeWithoutNetwork(t);
  network({ starter: identityOf(process.pid), pendingConfig: ['named'] });
  t.notOk(await beginCommand(t)());
});

test('a wait ends with an error if xcat-network does not begin, or does not attach its files', async (t) => {
  const { network } = await nodeWithoutNetwork(t);
  t.match(await prepareForCommand(t.comment), 'xcat-network has not started');
  writeFileSync('/proc/uptime', '2100.00 900.00\n');
  t.notOk(await beginCommand(t)(), 'long after the start of xcatd, the error comes at once');
  t.match(await prepareForCommand(t.comment), 'xcat-network has not started');
  const starter = identityOf(process.pid);
  network({ starter, attachedDirectories: [{ path: '/etc/ssh', source: '/shared/etc/ssh' }] });
  t.match(await prepareForCommand(t.comment), 'xcat-network has not started');
  network({ starter, attachedDirectories: [{ path: '/etc/xcat', source: '/shared/etc/xcat' }] });
  t.equal(await prepareForCommand(t.comment), undefined, 'a slow start that has attached them loses nothing');
  network({ starter: undefined, asked: { names: [], areRequired: false } });
  t.equal(await prepareForCommand(t.comment), undefined, 'nor does a resource that runs no service');
});

for (const [situation, inCluster] of [
  ['it is stopped on purpose', wanted.replace('/>', ' target_role="Stopped"/>')],
  ['it is unmanaged', wanted.replace('true', 'false')],
  ['the cluster does not have it', ''],
  ['Pacemaker does not run', null],
]) {
  test(`makedns and makedhcp run at once without xcat-network if ${situation}`, async (t) => {
    await nodeWithoutNetwork(t, undefined, inCluster);
    t.notOk(await beginCommand(t)());
    t.equal(await prepareForCommand(t.comment), undefined);
  });
}

test('makedns and makedhcp do not wait if one resource runs all services', async (t) => {
  await nodeWithoutNetwork(t, { except: '' });
  updateStartedState('xcat-services', () => ({ starter: undefined }));
  t.notOk(await beginCommand(t)());
});

const authorizedKeys = '/install/postscripts/_ssh/authorized_keys';
const deepMonitor = (mn1: Machine) => mn1.run(agent, 'monitor', { services: 'xcatd' }, 10);

test("overwritten authorized keys degrade the resource until root's key is listed again, and refuse no command", async (t) => {
  const { mn1, run } = await node(t, { ...takeover, [authorizedKeys]: 'ssh-rsa FOREIGN root@other\n' });
  t.strictSame(await run('start'), success);
  t.notOk(refusesCommands());
  t.match(await deepMonitor(mn1), { code: 190, reason: /^\[root-key-unlisted\] .*id_rsa\.pub/ });
  appendFileSync(authorizedKeys, savedKey.public);
  t.strictSame(await deepMonitor(mn1), success);
});

test("a site whose authorized keys have never had one of root's is not degraded", async (t) => {
  const files = { ...takeover, [authorizedKeys]: '', '/shared/.xcatha/luggage/root-keys.json': '{}' };
  const { mn1, run } = await node(t, files);
  t.strictSame(await run('start'), success);
  t.strictSame(await deepMonitor(mn1), success);
});
