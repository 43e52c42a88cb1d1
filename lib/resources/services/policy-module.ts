import { existsSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { installFile, removeFile } from '../../host/files/atomic-file';
import { readLocalFile } from '../../host/files/local-file';
import { isInstalled, runForOutput, runOk } from '../../host/programs/run';
import { selfPath } from '../../host/programs/self';
import { escapeRegExp } from '../../host/regexp';
import { runWithTempDirectory } from '../../host/run-state';
import { tryCall } from '../../ocf/failure';
import { sshDirectory, sshSocketPort } from './ssh';

// xcatha's SELinux module. It is written in CIL, which semodule reads without any tool to build it.

export const moduleName = 'xcatha';
/** The text that was last installed. */
const installedModuleFile = `/var/lib/xcatha/${moduleName}.cil`;

const executableType = 'xcatha_exec_t';
/** semodule compiles the whole policy. */
const installationMs = 900_000;

/** The host's files whose labels come from the module. */
export function pathsLabelledByModule(): string[] {
  return [dirname(selfPath()), sshDirectory];
}

export function moduleText(): string {
  return `; Installed by xcatha-setup, and removed by "xcatha-setup remove".

; The directory has the program's type too, so that a new release inherits it.
(type ${executableType})
(roletype object_r ${executableType})
(typeattributeset file_type (${executableType}))
(typeattributeset exec_type (${executableType}))
(typeattributeset non_security_file_type (${executableType}))
(typeattributeset non_auth_file_type (${executableType}))
(filecon "${escapeRegExp(dirname(selfPath()))}(/.*)?" any (system_u object_r ${executableType} ((s0) (s0))))
(allow domain ${executableType} (dir (getattr search)))

; The program always runs in the domain that systemd gives it. From Pacemaker's domain, tools such as ip would enter confined ones, which
; may not write to the sockets on which it reads their output. Only domains that are unconfined themselves may start it there, and xCAT.
(typeattribute xcatha_caller)
(typeattributeset xcatha_caller (unconfined_domain_type))
(optional xcatha_in_xcat
  (typeattributeset xcatha_caller (xcat_t xcat_image_t)))
(allow xcatha_caller ${executableType} (file (getattr open read map execute)))
(allow xcatha_caller unconfined_service_t (process (transition noatsecure rlimitinh siginh)))
(allow unconfined_service_t ${executableType} (file (entrypoint)))
(typetransition xcatha_caller ${executableType} process unconfined_service_t)

; chpasswd and chronyc are confined even when they are started from there. Without its input, chpasswd would succeed and change nothing.
(allow passwd_t unconfined_service_t (unix_stream_socket (getattr ioctl read write)))
(optional xcatha_chronyc
  (allow chronyc_t unconfined_service_t (unix_stream_socket (getattr ioctl read write))))

; xcatha-tftp.service starts one server for each address, through xargs. They are confined as if systemd had started them.
(allow unconfined_service_t tftpd_t (process (transition)))
(typetransition unconfined_service_t tftpd_exec_t process tftpd_t)

; xcatha-ssh.socket and its host keys.
(portcon tcp ${sshSocketPort} (system_u object_r ssh_port_t ((s0) (s0))))
(filecon "${sshDirectory}/ssh_host_.*_key" file (system_u object_r sshd_key_t ((s0) (s0))))

; The path units. A watch needs the permission to read, but not that to open. Of root's keys, only the directory is watched.
(allow init_t cluster_var_log_t (file (read)))
(allow init_t ssh_home_t (dir (read search)))

; The shared directory is labelled like /. What is staged or set aside at the top of either keeps its labels, as it may hold images.
(filecon "/[^/]*\\.xcatha.*" any ())
(filecon "/(before-copy|before-restore|rolled-back)\\..*" any ())
`;
}

/** Whether the kernel has this release's module. Throws system errors. */
export function isModuleCurrent(): boolean {
  return isModuleLoaded() && readLocalFile(installedModuleFile) === moduleText();
}

/** The kernel accepts a label only if its policy has the type. Throws system errors. */
function isModuleLoaded(): boolean {
  const ask = (): boolean => {
    writeFileSync('/sys/fs/selinux/context', `system_u:object_r:${executableType}:s0`, { flag: 'r+' });
    return true;
  };
  return tryCall(ask, 'EINVAL') ?? false;
}

/** @throws Failure as runOk; Error; system errors. */
export async function installModule(): Promise<void> {
  await runWithTempDirectory(async (directory) => {
    const file = join(directory, basename(installedModuleFile));
    writeFileSync(file, moduleText());
    await runOk('semodule', ['--install', file], { timeoutMs: installationMs });
  });
  // An installation leaves a disabled module disabled.
  if (!isModuleLoaded()) await runOk('semodule', ['--enable', moduleName], { timeoutMs: installationMs });
  await installFile(installedModuleFile, moduleText());
}

/** Whether a set-up has installed the module, even if SELinux has been disabled since. */
export function wasModuleInstalled(): boolean {
  return existsSync(installedModuleFile);
}

/** @throws Failure as runOk; system errors. */
export async function removeModule(): Promise<void> {
  if (!isInstalled('semodule')) return;
  const modules = await runForOutput('semodule', ['--list-modules=full'], { timeoutMs: installationMs });
  if (new RegExp(`^\\d+\\s+${moduleName}\\s`, 'm').test(modules))
    await runOk('semodule', ['--remove', moduleName], { timeoutMs: installationMs });
}

export function forgetModule(): void {
  removeFile(installedModuleFile);
}
