import { type SelinuxState, selinuxConfig } from '../../host/selinux';
import { known } from '../fact';
import { type Finding, ok, together, warning } from '../finding';
import { type Check, check } from '../site';

export const selinuxCheck: Check = check('selinux', 'SELinux is disabled or permissive', (look) => {
  const state = known(look.selinux);
  const finding = selinuxFinding(state) ?? ok('it is not enforcing, now or after a reboot');
  // On the active node the services are seen to work. On a passive one they may not start.
  return state.isEnforcing && look.role === 'passive' ? { ...finding, severity: 'problem' } : finding;
});

const bootFindings = {
  configuration: warning(
    `${selinuxConfig} makes SELinux enforcing at the next boot`,
    `sed -i 's/^SELINUX=.*/SELINUX=permissive/' ${selinuxConfig}`,
  ),
  kernel: warning(
    "the kernel's command line makes SELinux enforcing at the next boot",
    'grubby --update-kernel=ALL --remove-args=enforcing',
  ),
};

/** xCAT has no SELinux policy, and the files on the shared directory have no labels that would let the services read them. */
export function selinuxFinding(state: SelinuxState | undefined): Finding | undefined {
  const { isEnforcing, atBoot } = state ?? {};
  if (!isEnforcing && atBoot === undefined) return undefined;
  return together(
    isEnforcing
      ? warning('SELinux is enforcing, which can deny the services their shared files', 'setenforce 0')
      : undefined,
    atBoot && bootFindings[atBoot],
  );
}
