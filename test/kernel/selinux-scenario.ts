import { mkdirSync } from 'node:fs';
import type { Test } from 'tap';
import { backups, guideCommands, type } from '../cluster/support/backup-steps';
import type { EngineName } from '../cluster/support/databases';
import type { Site } from '../cluster/support/site';
import { builtTrees, guestDisks, type LabNode, selinuxTree } from '../lab';
import { run } from '../lab/host';
import { waitUntil } from '../lab/processes';
import { lastRelease, releasePackage } from '../packaging/releases';
import {
  assertAnswers,
  assertChpasswdReads,
  assertServes,
  assertWatched,
  enforcedDenials,
  labelImage,
  limit,
  permissiveDomains,
  policyChanges,
  provisionNode,
  selinuxFindings,
  sh,
} from './selinux-probes';
import { guestSite, installNftStandIn, slowMonitors, slowTimers } from './support';

// The life of a pair with --device and XFS under the enforcing policy of LAB_SELINUX.

/** A pair, and its policy before the set-up. */
export interface Pair {
  readonly site: Site;
  readonly permissive: readonly string[];
  readonly policy: string;
}

type Step = (t: Test, pair: Pair) => Promise<void>;

const user = { name: 'alice', oldPassword: 'First-7-password', password: 'Second-8-password' };

/** Two enforcing hosts, of which the first serves a compute node on its own. */
export async function enforcingPair(t: Test, engine: EngineName, withoutXcatha = false): Promise<Pair> {
  const selinux = selinuxTree();
  if (!selinux) throw new Error('this test needs LAB_SELINUX; see docs/lab.md');
  const choices = { storage: 'disk', fstype: 'xfs', selinux, engine, withoutXcatha } as const;
  const site = await guestSite(t, `selinux-${engine}`, choices);
  const [first] = site.lab.nodes;
  await onBoth(site, async (node) => {
    await installNftStandIn(node);
    await slowTimers(node);
    await sh(node, 'systemctl --quiet enable --now ssh');
  });
  await provisionNode(site, first);
  await sh(first, `useradd --create-home ${user.name}`);
  await first.run(['chpasswd'], { input: `${user.name}:${user.oldPassword}\n` });
  await t.test('before the set-up, the first host serves', (t) => assertServes(t, site, first, first.address));
  return { site, permissive: await permissiveDomains(first), policy: await policyChanges(first) };
}

function onBoth(site: Site, task: (node: LabNode) => Promise<unknown>): Promise<unknown> {
  return Promise.all(site.lab.nodes.map(task));
}

async function setUpBoth(t: Test, site: Site): Promise<void> {
  const [first, second] = site.lab.nodes;
  await first.run(['mount', guestDisks.common, site.directory]);
  t.comment(await first.run([...site.setupCommand, '--serve-at-once'], limit));
  await site.waitActive(first.name);
  await slowMonitors(first);
  t.comment(await second.run(site.setupCommand, limit));
}

export const setUp: Step = async (t, { site }) => {
  await setUpBoth(t, site);
  await assertServes(t, site, await site.waitActive());
};

/** The last release leaves the shared data without labels. */
export const setUpPermissive: Step = async (t, { site }) => {
  const tree = `${site.lab.sharedDirectory}/release`;
  mkdirSync(tree);
  await run('dpkg-deb', ['--extract', await releasePackage(lastRelease), tree]);
  await site.lab.install(tree);
  await onBoth(site, (node) => node.run(['setenforce', '0']));
  await setUpBoth(t, site);
  const active = await site.waitActive();
  t.match(await active.run(['stat', '--format=%C', '/install/postscripts/syslog']), /:(unlabeled|default)_t:/);
  // As genimage would.
  await labelImage(active);
};

export const upgrade: Step = async (t, { site }) => {
  await site.lab.install(builtTrees().xcathaTree ?? 'build/root');
  const active = await site.waitActive();
  t.not((await selinuxFindings(active)).length, 0, 'check says that the host is not fit for enforcing');
  for (const node of [active, site.other(active)]) t.comment(await node.run(['xcatha-setup', '--yes'], limit));
  await onBoth(site, (node) => node.run(['setenforce', '1']));
  // An upgrade restarts nothing, so the TFTP server stays unconfined until the next move.
  await assertAnswers(t, site, active, site.lab.vip);
};

const watch: Step = async (t, { site }) => {
  const active = await site.waitActive();
  await assertWatched(t, active, '/root/.ssh/id_rsa.pub', 'xcatha-carry.service');
  await assertWatched(t, site.other(active), '/var/log/pacemaker/pacemaker.log', 'xcatha-answer.service');
  await assertChpasswdReads(t, active);
  await onBoth(site, async (node) => t.strictSame(await selinuxFindings(node), [], `check on ${node.name}`));
};

const move: Step = async (t, { site }) => {
  const target = site.other(await site.waitActive());
  t.comment(await target.run(['xcatha-failover', '--activate'], limit));
  await assertServes(t, site, await site.waitActive(target.name));
  t.strictSame(site.lab.fencings(), []);
};

/** Logs in at the virtual address from outside, and returns the session's context and control group. */
async function logIn({ lab }: Site, password: string): Promise<string> {
  const input = `#!/bin/sh\necho ${password}\n`;
  await lab.outside.run(['sh', '-c', 'cat >/root/askpass; chmod 700 /root/askpass'], { input });
  // The first login stores the host key, and a later one fails on another key.
  const options = ['-o', 'StrictHostKeyChecking=accept-new', '-o', 'NumberOfPasswordPrompts=1'];
  const env = { SSH_ASKPASS: '/root/askpass', SSH_ASKPASS_REQUIRE: 'force' };
  const command = 'id -Z; cat /proc/self/cgroup';
  const { stdout, stderr } = await lab.outside.exec(['ssh', ...options, `${user.name}@${lab.vip}`, command], { env });
  return stdout + stderr;
}

const powerCut: Step = async (t, { site }) => {
  const former = await site.waitActive();
  const session = /:unconfined_t:.*xcatha-ssh@/s;
  t.match(await logIn(site, user.oldPassword), session, 'the account has moved, and xcatha-ssh.socket answers');
  await former.run(['chpasswd'], { input: `${user.name}:${user.password}\n` });
  const hash = (await sh(former, `getent shadow ${user.name}`)).split(':')[1];
  const search = ['grep', '-rqsF', '-f', '-', `${site.directory}/.xcatha`];
  const isSaved = async () => (await former.exec(search, { input: `${hash}\n` })).code === 0;
  await waitUntil(isSaved, 120_000, 'the new password is saved');
  await former.run(['sync']);
  await former.powerCut();

  await assertServes(t, site, await site.waitActive(site.other(former).name));
  t.match(await logIn(site, user.password), session, 'the new password works, with the same host key');
  t.match(await logIn(site, user.oldPassword), 'Permission denied');
  await former.boot();
  await site.lab.cluster.waitQuorate();
  t.equal(await former.run(['systemctl', 'is-active', 'xcatha-ssh.socket']), 'active\n', 'it listens after a boot');
};

const restore: Step = async (t, { site }) => {
  const active = await site.waitActive();
  t.comment(await type(active, `xcatha-setup backup ${backups} --with-install`));
  await sh(active, 'rm -r /install/netboot /install/postscripts/syslog /tftpboot/xcat; touch /etc/xcat/newer');
  t.comment(await type(active, guideCommands('Damaged data').at(-1) ?? ''));
  await site.waitActive(active.name);
  t.notMatch(await active.run(['ls', '/etc/xcat/']), 'newer');
  await assertServes(t, site, active);
};

const relabel: Step = async (t, { site, permissive }) => {
  const active = await site.waitActive();
  await active.run(['restorecon', '-R', site.directory], limit);
  await assertServes(t, site, active);
  await onBoth(site, async (node) =>
    t.strictSame(await permissiveDomains(node), permissive, 'no further domain is permissive'),
  );
};

const remove: Step = async (t, { site, policy }) => {
  const active = await site.waitActive();
  for (const node of [active, site.other(active)]) t.comment(await type(node, 'xcatha-setup remove'));
  await assertServes(t, site, active, active.address);
  await onBoth(site, async (node) => {
    t.equal(await policyChanges(node), policy, `the policy of ${node.name} is as before`);
    t.notMatch(await node.run(['ip', '-oneline', 'address']), site.lab.vip);
    t.notMatch(await sh(node, 'ls -ZR /usr/lib/xcatha /etc/ssh /root/.ssh'), 'unlabeled_t');
  });
};

/** What follows the set-up, by title. */
export const life: Readonly<Record<string, Step>> = {
  'the path units fire, and check is content': watch,
  'a planned move': move,
  'a power cut after a change of a password': powerCut,
  'a backup and a restore': restore,
  'a relabel of the shared directory is harmless': relabel,
  'after remove, the host serves on its own': remove,
};

/** Runs the steps, up to the first that fails. Each must end with both hosts enforcing, or with both permissive, and nothing refused. */
export async function runSteps(t: Test, pair: Pair, steps: Readonly<Record<string, Step>>): Promise<void> {
  for (const [title, step] of Object.entries(steps)) {
    if (!t.passing()) return;
    await t.test(title, async (t) => {
      await step(t, pair);
      for (const node of pair.site.lab.nodes) {
        t.equal(await node.run(['getenforce']), step === setUpPermissive ? 'Permissive\n' : 'Enforcing\n');
        t.strictSame(enforcedDenials(node), [], `SELinux has refused nothing on ${node.name}`);
      }
    });
  }
}
