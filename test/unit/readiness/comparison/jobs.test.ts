import { chmodSync } from 'node:fs';
import { type Test, test } from 'tap';
import { remedyText } from '../../../../lib/findings/remedy';
import { makePair } from '../../../../lib/readiness/comparison/pair';
import { copyingJobProblems } from '../../../../lib/readiness/comparison/plan';
import { jobFinding, passiveJobFindings } from '../../../../lib/readiness/comparison/state-findings';
import { remedyLines } from '../../printed';
import { listed, onHost } from './hosts';

const guard = '/usr/sbin/xcatha-failover --is-active';

function hostWith(t: Test, node: string, files: Record<string, string>) {
  return onHost(t, node, { files: { ...files, '/opt/xcat/sbin/tabprune': '' } }, async () => {
    for (const [path, text] of Object.entries(files)) if (text.startsWith('#!')) chmodSync(path, 0o755);
    return { ...(await listed()), node };
  });
}

async function unguarded(t: Test, files: Record<string, string>): Promise<string[]> {
  const { jobs } = await hostWith(t, 'mn1', files);
  return passiveJobFindings(jobs).map(
    ({ evidence, remedy }) => `${evidence.replace(/, also.*/, '')}; ${remedyText(remedy)}`,
  );
}

const placesOf = (found: readonly string[]) => found.map((text) => text.replace(/;.*/, ''));
const crontab = (commands: readonly string[]) => commands.map((command) => `0 3 * * * root ${command}\n`).join('');

test('a cron job that needs the management node is reported with a guarded replacement line', async (t) => {
  t.same(
    await unguarded(t, {
      '/etc/cron.d/site':
        'TO=/install/el9\r\n0 3 * * *\troot tabprune -a; /root/log 2>&1\r\n@daily root reposync -p $TO\r\n',
      '/var/spool/cron/crontabs/carol': '5 * * * * /opt/xcat/sbin/tabprune -a\n',
      '/var/spool/cron/root': '5 * * * * cd /tftpboot && rm /tftpboot/x\n',
      '/etc/anacrontab': 'START_HOURS_RANGE=3-22\n@monthly 45 prune tabprune -a\n',
    }),
    [
      `/etc/cron.d/site line 2 runs tabprune; replace /etc/cron.d/site line 2 with: 0 3 * * * root ${guard} || exit 0; tabprune -a; /root/log 2>&1`,
      `/etc/cron.d/site line 3 uses /install; in /etc/cron.d/site line 3, insert before the command: ${guard} || exit 0;`,
      `/var/spool/cron/root line 1 uses /tftpboot; replace /var/spool/cron/root line 1 with: 5 * * * * ${guard} && cd /tftpboot && rm /tftpboot/x`,
      `/var/spool/cron/crontabs/carol line 1 runs tabprune; move /var/spool/cron/crontabs/carol line 1 to /etc/cron.d as: 5 * * * * root ${guard} && runuser -l carol -c '/opt/xcat/sbin/tabprune -a'`,
      `/etc/anacrontab line 2 runs tabprune; replace /etc/anacrontab line 2 with: @monthly 45 prune ${guard} && tabprune -a`,
    ],
  );
});

test('arguments that may be passwords are not shown, and no line is cut short for that', async (t) => {
  const commands = [
    ...['racadm -p hunter2', 'smbclient -U bob%hunter2', '/root/backup.sh admin hunter2', 'PGPASSWORD=hunter2 psql'],
    ...['mysqldump -phunter2', 'wget https://a:hunter2@b/c', "updatenode all -P 'join hunter2'", 'tabprune # hunter2'],
    ...['tabprune; echo hunter2 | login', "sh -c 'a;hunter2;b'"],
  ];
  const { jobs } = await hostWith(t, 'mn1', { '/etc/crontab': crontab(commands) });
  t.notMatch(JSON.stringify(jobs), 'hunter2');
  t.equal(
    jobs.filter(({ line, guarding }) => line === undefined && guarding.line === `${guard} || exit 0;`).length,
    commands.length,
  );
});

test('a command counts as guarded only if it depends on the result of the guard', async (t) => {
  const safe = [
    `${guard} || exit 0; cd /install; tabprune`,
    `if ${guard}; then tabprune; fi`,
    `${guard} && for t in a b; do tabprune $t; done`,
    `${guard} && { cd /install; tabprune; }`,
    `${guard} && sh -c 'cd /install; tabprune'`,
    `${guard}; [ $? = 0 ] && tabprune`,
    `. /etc/profile.d/xcat.sh; ${guard} && tabprune`,
  ];
  const unsafe = [`${guard}; tabprune`, `${guard} && true; tabprune`, `tabprune; ${guard} || exit`];
  t.same(await unguarded(t, { '/etc/crontab': crontab(safe) }), []);
  t.equal((await unguarded(t, { '/etc/crontab': crontab(unsafe) })).length, unsafe.length);
});

test("a job's script is found by an absolute or relative path, through PATH, or behind a wrapper", async (t) => {
  const calls = [
    ...['~/bin/a', '$HOME/bin/a', 'bin/a', 'cd /srv/jobs && ./b', 'cd /srv/jobs; sh b', 'c', 'bash -l /srv/plain'],
    ...['flock -n /run/lock nice timeout 1h /srv/jobs/b', "su - -c '/srv/jobs/b'"],
  ];
  const script = '#!/bin/sh\ntabprune\n';
  const found = await unguarded(t, {
    '/etc/crontab': `PATH=/usr/bin:/opt/site/bin\n${crontab([...calls, 'cat /srv/plain', 'run-parts -v /etc/cron.often'])}`,
    ...{ '/root/bin/a': script, '/srv/jobs/b': script, '/opt/site/bin/c': script, '/srv/plain': 'tabprune\n' },
    '/etc/cron.often/d': script,
  });
  t.same(placesOf(found), [
    ...calls.map((_, at) => `/etc/crontab line ${at + 2} runs tabprune`),
    '/etc/cron.often/d runs tabprune',
  ]);
});

test('a packaged timer whose unit has a shared path in its environment is reported', async (t) => {
  const found = await unguarded(t, {
    '/usr/lib/systemd/system/timers.target.wants/a.timer': '',
    '/usr/lib/systemd/system/a.service': '[Service]\nEnvironment=TO=/install/el9\nExecStart=/usr/bin/reposync -p $TO\n',
  });
  t.same(placesOf(found), ['a.timer uses /install']);
});

test('a job that one host lacks is reported with the crontab line to add', async (t) => {
  const first = await hostWith(t, 'mn1', { '/etc/crontab': crontab([`${guard} && tabprune`, 'fstrim /']) });
  const lines = remedyLines(jobFinding(makePair(first, await hostWith(t, 'mn2', {}), 'mn1')).remedy);
  t.match(lines[1], /on mn2, add to \/etc\/crontab:$/);
  t.same(
    lines.filter((line) => line.startsWith(' ')),
    ['tabprune', 'fstrim /'].map((command) => `  0 3 * * * root ${guard} && ${command}`),
  );
});

test("unguarded commands are found in the site's scripts and enabled timers", async (t) => {
  const timer = (name: string) => ({
    [`/etc/systemd/system/${name}.timer`]: '[Timer]\n',
    [`/etc/systemd/system/${name}.service`]: '[Service]\nExecStart=-/usr/bin/rsync \\\n repo::el9 /install/el9\n',
  });
  t.match(
    await unguarded(t, {
      '/etc/cron.daily/prune': '#!/bin/sh\nnightly\n',
      '/usr/local/bin/nightly': '#!/bin/sh\n/root/inner.sh\nnightly\n',
      '/root/inner.sh': 'tabprune -a\n',
      ...{ ...timer('on'), ...timer('off'), ...timer('guarded') },
      '/etc/systemd/system/timers.target.wants/on.timer': '',
      '/etc/systemd/system/timers.target.wants/guarded.timer': '',
      '/etc/systemd/system/guarded.service.d/a.conf': `[Service]\nExecCondition=${guard}\n`,
    }),
    {
      length: 2,
      0: /^\/etc\/cron.daily\/prune runs tabprune; begin \/etc\/cron.daily\/prune with/,
      1: /^on\.timer copies \/install; .* on\.service: ExecCondition=/,
    },
  );
});

test('guarded jobs, backups, comments and similar names are not reported', async (t) => {
  const commands = [
    `${guard} && tabprune -a`,
    '/usr/sbin/xcatha-setup backup /install/backups',
    'true # tabprune',
    'rsync /installer mn9:/install /srv/install http://a/install',
    '/root/guarded.sh /install',
  ];
  const files = {
    '/etc/crontab': `#0 3 * * * root tabprune\n${crontab(commands)}`,
    '/etc/cron.d/site.rpmsave': '0 3 * * * root tabprune\n',
    '/etc/cron.daily/not-executable': 'tabprune\n',
    '/root/guarded.sh': `${guard} || exit 0\ntabprune -a\n`,
  };
  t.same(await unguarded(t, files), []);
});

test('a job that one host lacks gives a warning if it uses xCAT, and otherwise a note', async (t) => {
  const compared = async (first, second) => {
    const pair = makePair(await hostWith(t, 'mn1', first), await hostWith(t, 'mn2', second), 'mn1');
    const { severity, evidence } = jobFinding(pair);
    return `${severity}: ${evidence}`;
  };
  const job = { '/etc/crontab': `0 3 * * * root ${guard} && /root/prune.sh\n` };
  t.equal(await compared(job, {}), 'warning: only mn1 has /etc/crontab line 1');
  t.equal(await compared(job, { '/etc/cron.d/a': job['/etc/crontab'].replace('3', '4') }), 'ok: 1 compared with mn2');
  t.match(
    await compared({ ...job, '/root/prune.sh': 'tabprune' }, job),
    /^warning: .* or a script that it calls, differs/,
  );
  t.equal(await compared({}, { '/etc/crontab': '@daily root fstrim /\n' }), 'ok: only mn2 has /etc/crontab line 1');
  t.match(await compared({ ...job, '/etc/xcatha.ignore': '/etc/crontab' }, {}), /^ok/);
});

const backup = '/usr/sbin/xcatha-setup backup /var/backups/xcat --keep 14';

test('a job of xcatha-setup that one host lacks is never given the test, which would silence it', async (t) => {
  const adviceFor = async (files) => {
    const pair = makePair(await hostWith(t, 'mn1', files), await hostWith(t, 'mn2', {}), 'mn1');
    return remedyText(jobFinding(pair).remedy);
  };
  const ofLine = await adviceFor({ '/etc/cron.d/backup': crontab([`${backup} >/dev/null`]) });
  t.match(ofLine, /on mn2, add to \/etc\/cron.d\/backup.*: 0 3 \* \* \* root \/usr\/sbin\/xcatha-setup/);
  t.notMatch(ofLine, guard);
  t.notMatch(await adviceFor({ '/etc/cron.daily/backup': `#!/bin/sh\n${backup}\n` }), guard);
  t.notMatch(await adviceFor({ '/etc/crontab': crontab(['/root/night.sh']), '/root/night.sh': backup }), guard);
  t.match(await adviceFor({ '/etc/crontab': crontab(['/root/night.sh']), '/root/night.sh': 'true' }), guard);
});

test('in a job that runs xcatha-setup and uses xCAT, only the other commands are to get the test', async (t) => {
  t.same(await unguarded(t, { '/etc/crontab': crontab([`${backup} && tabprune -a`]) }), [
    `/etc/crontab line 1 runs tabprune; leave xcatha-setup in that job, and move the other commands to a script that begins with: ${guard} || exit 0`,
  ]);
  const followed = {
    '/etc/crontab': crontab([`${backup} && /root/rest.sh`]),
    '/root/rest.sh': `${guard} || exit 0\ntabprune -a\n`,
  };
  t.same(await unguarded(t, followed), []);
});

function copyingJobs(t: Test, commands: readonly string[]) {
  const files = {
    '/etc/cron.d/site': crontab(commands),
    '/root/standby.sh': 'for path in /etc/hosts /tftpboot; do\n  rsync -a "$path" "$STANDBY:/"\ndone\n',
  };
  const shared = ['/install', '/tftpboot', '/etc/xcat', '/root/.xcat'];
  return onHost(t, 'mn1', { files }, async () => copyingJobProblems('/shared/xcat', shared));
}

test('a job that copies a shared path, in either direction, is a problem', async (t) => {
  const found = await copyingJobs(t, [
    '/usr/bin/rsync -Lprogtz /install mn2:/',
    'rsync -a --delete root@10.0.0.1:/install /',
    'scp -rp $HOME/.xcat standby:',
    'sh /root/standby.sh',
  ]);
  t.strictSame(
    found.map(({ severity, evidence }) => `${severity} ${/copies [^,]+/.exec(evidence)}`),
    ['/install', '/install', '/root/.xcat', '/tftpboot'].map((path) => `problem copies ${path}`),
  );
  t.match(remedyText(found[0].remedy), /delete it.*insert before the command: \S+ --is-active \|\| exit 0;$/);
});

test('a guarded copy, a copy of other files, and another use of a shared path are none', async (t) => {
  const harmless = [
    `${guard} && rsync -a /install sn1:/`,
    'rsync -Lprogtz /etc/hosts /installers mn2:/etc/',
    'rsync -a --exclude=/install --exclude /tftpboot / backup:/mn1',
    'xcatha-setup backup /var/backups/xcat && rsync -a /var/backups/xcat backup:',
    'du -s /install',
  ];
  t.strictSame(await copyingJobs(t, harmless), []);
});

const pairFiles = {
  '/etc/corosync/corosync.conf': `nodelist {\n${[1, 2].map((n) => `node {\nname: mn${n}\nring0_addr: 10.0.0.${n}\n}\n`).join('')}}\n`,
  '/etc/hosts': '10.0.0.2 mn2.site mn2 standby\n10.1.0.2 mn2-ib0\n10.0.0.9 mn2-backup mirror\n',
  '/root/pull.sh': `${guard} || exit 0\nPEER="mn2"\nfor path in /etc/hosts /install; do\n  rsync -a \\\n "$PEER:$path/" "\${path}/"\ndone\n`,
  '/root/fetch.sh': 'RSYNC="/usr/bin/rsync -a"\n$RSYNC "$1:/install/" /install/\n',
};

function jobProblemsOnPair(t: Test, commands: readonly string[]) {
  const files = { ...pairFiles, '/etc/cron.d/site': crontab(commands) };
  return onHost(t, 'mn1', { files }, async () => copyingJobProblems('/shared/xcat', ['/install', '/root/.xcat']));
}

test('a copy from the other host into a shared path is a problem, and the test is no remedy', async (t) => {
  const pulls = [
    'rsync -a --delete mn2:/install/ /install/',
    '/usr/bin/rsync -e "ssh -p 22" -a root@10.0.0.2:/install / --exclude tmp >/dev/null 2>&1',
    'rsync -aR STANDBY:/install/post /',
    'rsync -a mn2.site::install /install',
    'rsync -a rsync://10.1.0.2/install/ /install/',
    'scp -rp mn2-ib0:.xcat ~',
    'cd /install && rsync -a mn2:/install/ .',
    'unison /install ssh://mn2//install',
    'ssh root@mn2 tar -C / -cf - install | tar -C / -xf -',
    'ssh mn2 "rsync -a /install mn1:/"',
    'sh /root/pull.sh',
    'sh /root/fetch.sh mn2',
    'read -r peer <<< mn2 && rsync -a $peer:/install/ /install/',
    'RSYNC_CMD=rsync && $RSYNC_CMD -a mn2:/install/ /install/',
    'PEER=$(hostname | grep -q mn1 && echo mn2 || echo mn1) && rsync -a root@$PEER:/install/ /install/',
    `rsync -a \${PEER:-mn2}:/install/ /install/`,
  ];
  const commands = pulls.flatMap((command) => [command, `${guard} && ${command}`]);
  const found = await jobProblemsOnPair(t, commands);
  t.strictSame(
    found.map(({ severity, evidence, remedy }) => [
      severity,
      /line (\d+) copies \S+ from/.exec(evidence)?.[1],
      remedyText(remedy),
    ]),
    commands.map((_, at) => ['problem', `${at + 1}`, 'delete that copy from the job: the two hosts share these files']),
  );
});

test('a guarded copy from another server, to the other host, or into another path is no problem', async (t) => {
  const harmless = [
    'rsync -a mirror:/install/ /install/',
    'rsync -a mn2-backup:/install /',
    'sh /root/fetch.sh mirror',
    'ping -c1 mn2 && . /etc/mirror.conf && rsync -a $MIRROR:/install/ /install/',
    'ping -c1 mn2 && SOURCE=mirror && rsync -a $SOURCE:/install/ /install/',
    'PEER=$(echo mn2) && rsync -a /install/ $PEER:/install/',
    'rsync -a /install mn2:/ >/install/log',
    'rsync -a mn2:/install /srv/copy --exclude /install/tmp',
    'rsync -a mn2:/etc/hosts /etc/ && du /install',
    'rsync -a mn2:/etc/hosts /etc/ | tee /install/log',
    'ssh mn2 rsync -a /install mirror:/',
    'ssh mn2 tar -cf - /install | tar -C /srv/copy -xf -',
    'ssh mn2 ls /install | wc',
  ];
  t.strictSame(
    await jobProblemsOnPair(
      t,
      harmless.map((command) => `${guard} && ${command}`),
    ),
    [],
  );
});

test('such a copy is reported on a running pair, and never advised for the host that lacks it', async (t) => {
  const job = { '/etc/crontab': crontab([`${guard} && rsync -a mn2:/install /`]) };
  const pair = makePair(await hostWith(t, 'mn1', { ...pairFiles, ...job }), await hostWith(t, 'mn2', pairFiles), 'mn1');
  const { severity, remedy } = jobFinding(pair);
  t.equal(severity, 'problem');
  t.equal(remedyText(remedy), 'delete that copy from the job: the two hosts share these files');
});
