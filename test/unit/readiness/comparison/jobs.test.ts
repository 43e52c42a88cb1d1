import { chmodSync } from 'node:fs';
import { type Test, test } from 'tap';
import { pairOf } from '../../../../lib/readiness/comparison/pair';
import { jobFinding } from '../../../../lib/readiness/comparison/state-findings';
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
  return jobs.flatMap(({ place, unguarded: found }) => (found ? `${place} ${found.does}; ${found.advice}` : []));
}

test('a cron line that needs the management node gets the line to use, without its command', async (t) => {
  t.same(
    await unguarded(t, {
      '/etc/cron.d/site':
        'TO=/install/el9\n0 3 * * *\troot tabprune -a; true\n@daily root reposync -p $TO --password=abc\n',
      '/var/spool/cron/crontabs/carol': '5 * * * * /opt/xcat/sbin/tabprune -a\n',
      '/var/spool/cron/root': '5 * * * * cd /tftpboot && rm x 2>&1\n',
    }),
    [
      `/etc/cron.d/site line 2 runs tabprune; write: 0 3 * * * root ${guard} || exit 0; COMMAND`,
      `/etc/cron.d/site line 3 uses /install; write: @daily root ${guard} && COMMAND`,
      `/var/spool/cron/root line 1 uses /tftpboot; write: 5 * * * * ${guard} && COMMAND`,
      `/var/spool/cron/crontabs/carol line 1 runs tabprune; move it to /etc/cron.d as: 5 * * * * root ${guard} && runuser -l carol -c 'COMMAND'`,
    ],
  );
});

test("the site's scripts and enabled timers are searched", async (t) => {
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
      0: /^\/etc\/cron.daily\/prune runs tabprune; begin the script/,
      1: /^on\.timer uses \/install; .* on\.service: ExecCondition=/,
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
    '/etc/crontab': `#0 3 * * * root tabprune\n${commands.map((command) => `0 3 * * * root ${command}\n`).join('')}`,
    '/etc/cron.d/site.rpmsave': '0 3 * * * root tabprune\n',
    '/etc/cron.daily/not-executable': 'tabprune\n',
    '/root/guarded.sh': `${guard} || exit 0\ntabprune -a\n`,
  };
  t.same(await unguarded(t, files), []);
});

test("a job that one host lacks is a warning if it is xCAT's, and otherwise a note", async (t) => {
  const compared = async (first, second) => {
    const pair = pairOf(await hostWith(t, 'mn1', first), await hostWith(t, 'mn2', second), 'mn1');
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
