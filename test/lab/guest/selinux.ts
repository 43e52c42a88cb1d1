import { createHash } from 'node:crypto';
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../host';
import type { LabNode } from '../node';
import { labFile } from '../paths';
import { words } from '../profile-debian';

// Guests that enforce a policy of Enterprise Linux. Only their own kernels load it: nothing here may load a policy or mount selinuxfs,
// because a chroot shares the host's kernel.

/** The tools that an Enterprise Linux host has. */
export const selinuxPackages = words('policycoreutils policycoreutils-python-utils selinux-utils');

/** The mount option for /host, which cannot hold labels. */
export const hostfsContext = 'context=system_u:object_r:tmp_t:s0';

const directories = ['etc/selinux/targeted', 'var/lib/selinux/targeted'];
const contexts = 'lab-paths.cil';
// Without ignoredirs, /root would be labelled like a user's home directory.
const semanageSettings = '\nignoredirs=/root\nusepasswd=False\n';

/** What changes whenever `installPolicy` would give another result. Throws if the tree has no policy. */
export function policyRecipe(tree: string): string[] {
  const policy = join(tree, 'var/lib/selinux/targeted/active/policy.kern');
  if (!existsSync(policy)) throw new Error(`${policy} is missing; docs/lab.md says what LAB_SELINUX must contain`);
  const digest = createHash('sha256').update(readFileSync(policy)).digest('hex');
  return [digest, readFileSync(labFile(contexts), 'utf8'), semanageSettings];
}

/** Copies the policy and its store into a root file system that has the tools, and adds the lab's file contexts. */
export async function installPolicy(root: string, tree: string, logFile: string): Promise<void> {
  for (const directory of directories)
    await run('rsync', ['--archive', '--mkpath', `${join(tree, directory)}/`, join(root, directory)]);
  writeFileSync(join(root, 'etc/selinux/config'), 'SELINUX=enforcing\nSELINUXTYPE=targeted\n');
  appendFileSync(join(root, 'etc/selinux/semanage.conf'), semanageSettings);
  writeFileSync(join(root, 'tmp', contexts), readFileSync(labFile(contexts)));
  await run('chroot', [root, 'semodule', '-N', '-X', '100', '-i', `/tmp/${contexts}`], { logFile });
  await run('chroot', [root, 'rm', `/tmp/${contexts}`]);
}

/** Gives all files of a guest's root disk their labels. The disk is mounted at `root`, in the namespace that the option of nsenter names. */
export async function labelRoot(root: string, nsenterOption: string): Promise<void> {
  // A link cannot carry the label of xcatd's entry point. setfiles labels nothing without /proc.
  const script = `
    xcatd=/opt/xcat/sbin/xcatd
    [ ! -L $xcatd ] || cp --remove-destination "$(realpath $xcatd)" $xcatd
    mount -t proc proc /proc
    trap 'umount /proc' EXIT
    setfiles -F -m -e /proc /etc/selinux/targeted/contexts/files/file_contexts /`;
  await run('nsenter', [nsenterOption, 'chroot', root, 'sh', '-ec', script]);
}

/** Gives these files and trees the labels that the node's policy has for them, as a package manager does. Does nothing without SELinux. */
export async function restoreLabels(node: LabNode, paths: readonly string[]): Promise<void> {
  await node.run(['sh', '-c', '[ ! -e /sys/fs/selinux/enforce ] || restorecon -R -F -i "$@"', 'sh', ...paths]);
}
