import type { Test } from 'tap';
import type { LabNode } from '../../lab';
import type { Site } from '../support/site';

// Work that goes on while a site's data is copied.

const wrapper = '/usr/local/sbin/rsync';
const log = '/root/meanwhile.log';

/** An rsync wrapper that changes /install and the site table after each pass, and logs whether DNS answers. */
const work = (name: string) => `#!/bin/sh
/usr/bin/rsync "$@" || exit
case "$*" in *--dry-run*) exit;; *--delete*/tftpboot/\\ *) ;; *) exit;; esac
dns=$(dig +short @127.0.0.1 ${name})
if ! systemctl --quiet is-active xcatd; then echo "stopped, DNS: $dns" >> ${log}; exit; fi
round=$(($(wc -l < ${log}) + 1))
cd /install/meanwhile
printf $round > same; touch -d @1000000000 same
mv file* file$round
rm -r deleted*; mkdir deleted$round; touch deleted$round/file
. /etc/profile.d/xcat.sh; chtab key=meanwhile site.value=round$round
echo "running, DNS: $dns" >> ${log}
`;

/**
 * Runs a command that copies the data of `node`, and changes files and a table after each of its passes for as long as xcatd runs. Checks
 * that the last changes have arrived on the node that the command returns. Returns for each pass whether xcatd ran, and DNS's answer for cn1.
 */
export async function workDuring(
  t: Test,
  site: Site,
  node: LabNode,
  command: () => Promise<LabNode>,
): Promise<string[]> {
  const files = 'printf 0 > same; touch -d @1000000000 same; touch file0 deleted0';
  await node.run(['sh', '-ec', `: > ${log}; mkdir /install/meanwhile; cd /install/meanwhile; ${files}`]);
  await node.writeFile(wrapper, work(`cn1.${site.lab.domain}`), 0o755);
  const active = await command().finally(() => node.run(['rm', wrapper]));
  const passes = (await node.readFile(log)).trim().split('\n');
  const round = passes.filter((line) => line.startsWith('running')).length;
  t.ok(round > 0, 'the data was copied while xCAT ran');
  t.equal(await active.run(['ls', '/install/meanwhile']), `deleted${round}\nfile${round}\nsame\n`);
  t.equal(
    await active.readFile('/install/meanwhile/same'),
    `${round}`,
    'a change that keeps size and time has arrived',
  );
  t.match(await site.xcat(active, 'tabdump', 'site'), `"meanwhile","round${round}"`);
  await active.run(['rm', '-r', '/install/meanwhile']);
  return passes;
}

/** Runs the first node's set-up beside a job that keeps adding files. Checks that each one that was written is there afterwards. */
export async function writeThroughout(t: Test, node: LabNode, setUp: () => Promise<unknown>): Promise<void> {
  const places = ['/install/steady', '/tftpboot/steady'];
  const job = `for n in $(seq 9000); do for place; do touch $place/$n && echo $place/$n >> /root/written; done; sleep 0.2; done`;
  await node.run(['mkdir', ...places]);
  await node.writeFile('/root/steady', job);
  await node.run(['systemd-run', '--unit=steady', 'sh', '/root/steady', ...places]);
  await setUp().finally(() => node.run(['systemctl', 'stop', 'steady']));
  const written = (await node.readFile('/root/written')).trim().split('\n');
  const found = new Set((await node.run(['find', ...places])).split('\n'));
  t.ok(written.length > 20, 'the job ran');
  t.same(
    written.filter((file) => !found.has(file)),
    [],
    'no file of a job that writes throughout is lost',
  );
  await node.run(['rm', '-r', ...places]);
}
