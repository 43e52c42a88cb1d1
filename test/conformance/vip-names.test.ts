import type { Test } from 'tap';
import { addPackages } from '../lab/extra-packages';
import { waitUntil } from '../lab/processes';
import { type AgentNode, ends, succeeds } from './agent-node';
import { ip, nameFiles, placesOf, vip, vipTests } from './vip-node';

// The files and programs by which a node resolves names, as sites have them.

vipTests('vip-names', {
  'unusual name resolution files work, and are restored byte for byte': oddFiles,
  'a hosts file or nsswitch.conf that is a link works, and stays a link': linkedFiles,
  'immutable name files only degrade the resource, and the address still starts': immutableFiles,
  'external changes to the host name or name resolution degrade the resource': drift,
  "stop removes xcatha's lines from files that were saved with CRLF meanwhile": savedWithCrlf,
  'a resolv.conf that another program writes is left alone': foreignResolvConf,
  'a generated resolv.conf that lists the address first is accepted': generatedResolvConf,
  'with systemd-resolved the host queries the virtual address, and named can forward to the stub resolver':
    systemdResolved,
  'start and stop succeed while systemd-resolved is down': systemdResolvedDown,
});

/** The command that prints the metadata and content of files of any type. */
function lookAt(...files: string[]): string[] {
  return ['sh', '-c', 'for f in "$@"; do ls -ln --time-style=+ "$f"; cat "$f"; done 2>&1; :', 'sh', ...files];
}

const look = lookAt(...nameFiles);

/** Runs `work` with the name files changed by a shell command, and puts them back. */
async function withFiles({ node }: AgentNode, change: string, work: () => Promise<void>): Promise<void> {
  await node.run(['cp', '--archive', ...nameFiles, '/root']);
  try {
    await node.run(['sh', '-c', change]);
    await work();
  } finally {
    await node.run(['rm', '-f', ...nameFiles]);
    await node.run(['cp', '--archive', ...nameFiles.map((file) => file.replace('/etc/', '/root/')), '/etc']);
  }
}

async function oddFiles(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  const variants = [
    ['printf "10.88.0.1 mn1" >/etc/hosts', 'no newline at the end, and no entry of the address'],
    ['printf "10.88.0.1 mn1\\r\\n10.88.0.11 cn1\\r\\n" >/etc/hosts', 'lines that end in the manner of DOS'],
    ['printf "10.88.0.1 mn1\\n127.0.1.1 xcatmn\\n" >/etc/hosts', 'another address has the name'],
    ['printf "10.88.0.1 mn1\\n10.88.0.100 old alias\\n10.88.0.11 cn1\\n" >/etc/hosts', 'the address has other names'],
    ['printf "10.88.0.1 mn1\\n10.88.0.100 old xcatmn\\n10.88.0.11 cn1\\n" >/etc/hosts', 'the name is among others'],
    ['printf "10.88.0.1 mn1\\n" >/etc/hosts; chown 1:1 /etc/hosts; chmod 600 /etc/hosts', 'another owner and mode'],
    ['printf "10.88.0.9 XCATMN\\n10.88.0.100 xcatmn\\n" >/etc/hosts', 'another address has it in upper case'],
    ['printf "\\357\\273\\27710.88.0.100 xcatmn\\n" >/etc/hosts', 'a BOM hides the entry'],
    ['printf "10.88.0.1 mn1\\r10.88.0.100 xcatmn\\r" >/etc/hosts', 'CR alone ends the lines'],
    ['sed -i "s/^hosts:.*/  hosts: dns/" /etc/nsswitch.conf', 'an indented hosts line without files'],
    ['rm /etc/resolv.conf', 'no resolv.conf'],
    ['printf "nameserver 10.88.0.100\\n" >/etc/resolv.conf', 'the address is the name server already'],
    ['sed -i "s/^hosts:.*/hosts: dns files/" /etc/nsswitch.conf', 'DNS before files'],
    ['sed -i "/^hosts:/d" /etc/nsswitch.conf', 'no word of hosts'],
    ['printf "10.88.0.1 mn1\\n" >/etc/hosts; printf half >/etc/.hosts.xcatha-new', 'what a killed run left'],
  ] as const;
  for (const [change, what] of variants) {
    await withFiles(agents, change, async () => {
      const before = await node.run(look);
      succeeds(t, await agents.call('xcat-vip', 'start', vip), what);
      t.match(await node.run(['getent', 'hosts', 'xcatmn']), ip, what);
      succeeds(t, await agents.monitor('xcat-vip', vip), what);
      succeeds(t, await agents.call('xcat-vip', 'stop', vip), what);
      t.equal(await node.run(look), before, `${what}: byte for byte`);
      t.equal(await agents.has('/etc/.hosts.xcatha-new'), false, 'nothing is left beside them');
    });
  }
  const longName = 'xcatmn.ha.rack1.hall2.site3.cluster.example';
  succeeds(t, await agents.call('xcat-vip', 'start', { ...vip, hostname: longName }), 'a name with many dots');
  t.equal((await node.run(['hostname'])).trim(), longName);
  for (const name of [longName, 'xcatmn']) t.match(await node.run(['getent', 'hosts', name]), `${ip} `);
  succeeds(t, await agents.monitor('xcat-vip', { ...vip, hostname: longName }));
  succeeds(t, await agents.call('xcat-vip', 'stop', { ...vip, hostname: longName }));
}

async function linkedFiles(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  const targets = '/srv/hosts /srv/nsswitch.conf';
  const show = [
    'sh',
    '-c',
    `ls -l --time-style=+ /etc/hosts /etc/nsswitch.conf | cut -d" " -f6-; cat ${targets} 2>&1; :`,
  ];
  const variants = [
    ['mv /etc/hosts /srv; ln -s ../srv/hosts /etc/hosts', 'the hosts file'],
    ['rm -f /srv/hosts; ln -sf /srv/hosts /etc/hosts', 'the hosts file, and it leads to nothing'],
    [
      'sed -i "s/^hosts:.*/hosts: dns files/" /etc/nsswitch.conf; mv /etc/nsswitch.conf /srv; ln -s /srv/nsswitch.conf /etc',
      'nsswitch.conf, as authselect has it',
    ],
  ] as const;
  for (const [change, what] of variants) {
    await withFiles(agents, change, async () => {
      const before = await node.run(show);
      succeeds(t, await agents.call('xcat-vip', 'start', vip), what);
      t.match(await node.run(['getent', 'hosts', 'xcatmn']), ip, what);
      succeeds(t, await agents.monitor('xcat-vip', vip), what);
      succeeds(t, await agents.call('xcat-vip', 'stop', vip), what);
      t.equal(await node.run(show), before, `${what} is a link: still a link, and byte for byte`);
    });
    await node.run(['rm', '-f', ...targets.split(' ')]);
  }
}

async function immutableFiles(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  const change = 'printf "10.88.0.1 mn1\\n" >/etc/hosts; sed -i "s/^hosts:.*/hosts: dns files/" /etc/nsswitch.conf';
  for (const file of nameFiles) {
    await withFiles(agents, change, async () => {
      const before = await node.run(look);
      await node.run(['chattr', '+i', file]);
      succeeds(t, await agents.call('xcat-vip', 'start', vip), `start with ${file}`);
      const drifted = await agents.monitor('xcat-vip', vip);
      ends(t, drifted, 190, 'names-drift');
      t.match(drifted.reason, file, 'it is named');
      succeeds(t, await agents.call('xcat-vip', 'stop', vip), `stop with ${file}`);
      t.equal(await node.run(look), before, 'the others came back');
      succeeds(t, await agents.call('xcat-vip', 'start', vip));
      await node.run(['chattr', '-i', file]);
      succeeds(t, await agents.call('xcat-vip', 'start', vip), 'it can be changed again');
      await node.run(['chattr', '+i', file]);
      succeeds(t, await agents.monitor('xcat-vip', vip));
      succeeds(t, await agents.call('xcat-vip', 'stop', vip), 'stop with a file that cannot be put back');
      t.equal(await placesOf(agents), '');
      await node.run(['chattr', '-i', file]);
      succeeds(t, await agents.call('xcat-vip', 'stop', vip), 'the next stop puts it back');
      t.equal(await node.run(look), before);
    });
  }
}

async function drift(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  const changes = [
    'hostname somebody',
    'sed -i /xcatmn/d /etc/hosts',
    `sed -i "/nameserver ${ip}/d" /etc/resolv.conf`,
    'sed -i "1i nameserver 10.88.0.53" /etc/resolv.conf',
    'sed -i "s/^hosts:.*/hosts: dns files/" /etc/nsswitch.conf',
    'rm /etc/hosts; mkdir /etc/hosts',
  ];
  for (const change of changes) {
    await withFiles(agents, ':', async () => {
      succeeds(t, await agents.call('xcat-vip', 'start', vip));
      await node.run(['sh', '-c', change]);
      ends(t, await agents.monitor('xcat-vip', vip), 190, 'names-drift', change);
      ends(t, await agents.call('xcat-vip', 'monitor', vip), 0, 'names-drift', `${change}: probe`);
      const byHand = { env: { OCF_RESKEY_CRM_meta_on_node: '' } };
      ends(t, await agents.call('xcat-vip', 'monitor', vip, byHand), 190, 'names-drift', `${change}: by hand`);
      if (change.includes('mkdir')) await node.run(['rmdir', '/etc/hosts']);
      succeeds(t, await agents.call('xcat-vip', 'start', vip));
      succeeds(t, await agents.monitor('xcat-vip', vip), `${change}: a start repairs it`);
      succeeds(t, await agents.call('xcat-vip', 'stop', vip));
      if (change.startsWith('hostname')) await node.run(['hostname', 'mn1']);
    });
  }
}

async function savedWithCrlf(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  const change = 'echo "10.88.0.1 mn1" >/etc/hosts; echo "hosts: dns files" >/etc/nsswitch.conf';
  await withFiles(agents, change, async () => {
    const before = await node.run(['cat', ...nameFiles]);
    succeeds(t, await agents.call('xcat-vip', 'start', vip));
    await node.run(['sed', '-i', 's/$/\\r/', ...nameFiles]);
    const monitor = await agents.monitor('xcat-vip', vip);
    ends(t, monitor, 190, 'names-drift', 'glibc takes no name server from such a line');
    t.match(monitor.stderr, /resolv\.conf .* CRLF/);
    succeeds(t, await agents.call('xcat-vip', 'stop', vip));
    t.equal((await node.run(['cat', ...nameFiles])).replaceAll('\r', ''), before);
  });
}

async function foreignResolvConf(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  await addPackages(node, 'bookworm', ['resolvconf']);
  const variants = [
    ['ln -sf /run/NetworkManager/resolv.conf /etc/resolv.conf', 'NetworkManager'],
    ['printf "; generated by /usr/sbin/dhclient-script\\nnameserver 10.88.0.53\\n" >/etc/resolv.conf', 'dhclient'],
    ['ln -sf /run/netconfig/resolv.conf /etc/resolv.conf', 'netconfig'],
    ['ln -sf /run/elsewhere/resolv.conf /etc/resolv.conf', '/run/elsewhere/resolv.conf'],
    ['ln -sf resolv.conf /etc/resolv.conf', '/etc/resolv.conf'],
    [
      `mkdir -p /run/resolvconf/interface; resolvconf --enable-updates; ln -sf /run/resolvconf/resolv.conf /etc/resolv.conf
       echo "nameserver 10.88.0.53" | resolvconf -a eth0; grep -q 10.88.0.53 /etc/resolv.conf`,
      'resolvconf',
    ],
  ] as const;
  for (const [change, keeper] of variants) {
    await withFiles(agents, change, async () => {
      const before = await node.run(look);
      const resolvConf = await node.run(lookAt('/etc/resolv.conf'));
      succeeds(t, await agents.call('xcat-vip', 'start', vip), keeper);
      const left = await agents.monitor('xcat-vip', vip);
      ends(t, left, 190, 'resolver-foreign', keeper);
      t.match(left.reason, keeper, 'it is named');
      t.equal(await node.run(lookAt('/etc/resolv.conf')), resolvConf, `${keeper}: untouched`);
      succeeds(
        t,
        await agents.monitor('xcat-vip', { ...vip, set_nameserver: 'false' }),
        'monitor with set_nameserver=false',
      );
      succeeds(t, await agents.call('xcat-vip', 'stop', vip));
      t.equal(await node.run(look), before, `${keeper}: byte for byte`);
    });
  }
  await node.run(['rm', '-rf', '/run/resolvconf', '/etc/resolvconf', '/sbin/resolvconf']);
}

async function generatedResolvConf(t: Test, agents: AgentNode): Promise<void> {
  const change = `printf "# Generated by resolvconf\\nnameserver ${ip}\\nnameserver 10.88.0.53\\n" >/etc/resolv.conf`;
  await withFiles(agents, change, async () => {
    succeeds(t, await agents.call('xcat-vip', 'start', vip));
    succeeds(t, await agents.monitor('xcat-vip', vip));
    succeeds(t, await agents.call('xcat-vip', 'stop', vip));
  });
}

const stub = 'ln -sf ../run/systemd/resolve/stub-resolv.conf /etc/resolv.conf';

async function startResolved({ node }: AgentNode): Promise<void> {
  await addPackages(node, 'bookworm', ['systemd-resolved']);
  if ((await node.exec(['id', 'systemd-resolve'])).code !== 0) {
    await node.run(['useradd', '--system', '--user-group', '--no-create-home', 'systemd-resolve']);
  }
  await node.run(['systemctl', '--quiet', 'unmask', 'systemd-resolved']);
  await node.run(['systemctl', 'reload', 'dbus']);
  await node.run(['systemctl', 'start', 'systemd-resolved']);
}

async function stopResolved({ node }: AgentNode): Promise<void> {
  await node.run(['systemctl', 'stop', 'systemd-resolved']);
  await node.run(['systemctl', '--quiet', 'mask', 'systemd-resolved']);
  await node.run(['rm', '-rf', '/run/systemd/resolve']);
}

const upstream = '10.88.0.53';

/** A name server that knows one host in each of its zones. */
async function serveNames({ node }: AgentNode, unit: string, at: string, options: string, zones: string[]) {
  const common = `directory "/run"; pid-file none; listen-on { ${at}; }; listen-on-v6 { none; }; dnssec-validation no;`;
  const zone = ['$TTL 60', `@ SOA ns root 1 60 60 60 60`, ' NS ns', `ns A ${at}`, 'host A 10.88.0.11', ''];
  const declared = zones.map((name) => `zone "${name}" { type primary; file "/run/${unit}.zone"; };\n`);
  await node.writeFile(`/run/${unit}.conf`, `options { ${common} ${options} };\ncontrols { };\n${declared.join('')}`);
  await node.writeFile(`/run/${unit}.zone`, zone.join('\n'));
  await node.run(['systemd-run', '--quiet', `--unit=${unit}`, '/usr/sbin/named', '-f', '-c', `/run/${unit}.conf`]);
  const answers = async () =>
    (await node.exec(['dig', '+short', `@${at}`, `host.${zones[0]}`])).stdout === '10.88.0.11\n';
  await waitUntil(answers, 120_000, `the name server at ${at} answers`);
}

async function systemdResolved(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  const resolves = async (name: string) => (await node.exec(['getent', 'hosts', name])).stdout.includes('10.88.0.11');
  await node.run(['ip', 'address', 'add', `${upstream}/24`, 'dev', 'eth0']);
  await serveNames(agents, 'upstream', upstream, 'recursion no;', ['campus.test', '.']);
  const variants = [
    [stub, upstream],
    [`echo "nameserver ${upstream}" >/etc/resolv.conf`, ''],
  ] as const;
  for (const [change, ofLink] of variants) {
    await withFiles(agents, change, async () => {
      await startResolved(agents);
      await node.run(['resolvectl', 'dns', 'eth0', ofLink]);
      await waitUntil(() => resolves('host.campus.test'), 120_000, 'an outside name resolves before the start');
      const before = [await node.run(look), await node.run(['resolvectl', 'dns'])];
      succeeds(t, await agents.call('xcat-vip', 'start', vip), change);
      succeeds(t, await agents.call('xcat-vip', 'start', vip), 'start again');
      succeeds(t, await agents.monitor('xcat-vip', vip));
      t.ok(await resolves('host.campus.test'), 'an outside name resolves before named runs');
      await serveNames(agents, 'names', ip, 'forwarders { 127.0.0.53; }; forward only;', ['xl.test']);
      t.ok(await resolves('host.xl.test'), 'the host asks the address');
      t.match(await node.run(['dig', '+short', `@${ip}`, 'host.campus.test']), '10.88.0.11');
      t.match(await node.run(['dig', `@${ip}`, 'unknown.campus.test']), 'status: NXDOMAIN');
      t.equal(await node.run(['resolvectl', 'dns']), before[1], 'systemd-resolved has the same servers as before');
      await node.run(['systemctl', 'stop', 'names']);
      await node.run(['rm', '-r', '/run/resource-agents/xcatha']);
      succeeds(t, await agents.call('xcat-vip', 'stop', vip), 'stop, also without what start remembered');
      t.equal(await node.run(look), before[0]);
      t.equal(await agents.has('/run/systemd/resolved.conf.d'), false);
      await stopResolved(agents);
    });
  }
  await node.run(['systemctl', 'stop', 'upstream']);
  await node.run(['ip', 'address', 'delete', `${upstream}/24`, 'dev', 'eth0']);
}

async function systemdResolvedDown(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  await withFiles(agents, stub, async () => {
    const before = await node.run(look);
    succeeds(t, await agents.call('xcat-vip', 'start', vip), 'start without systemd-resolved');
    succeeds(t, await agents.monitor('xcat-vip', vip));
    await startResolved(agents);
    t.notMatch(await node.run(['resolvectl', 'dns']), ip, 'it does not learn the address when it starts later');
    await stopResolved(agents);
    succeeds(t, await agents.call('xcat-vip', 'stop', vip), 'it ended meanwhile');
    t.equal(await node.run(look), before);
  });
}
