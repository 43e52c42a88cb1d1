import { type OsRelease, osRelease } from '../../host/os-release';
import { parseDistribution } from '../../xcat/distribution';

/** The packages of DRBD's programs and kernel module. Enterprise Linux has no DRBD of its own: its names are ELRepo's. */
export function drbdPackages(release: OsRelease = osRelease()) {
  const { id, family } = parseDistribution(release);
  if (family === 'redHat' && !['fedora', 'openeuler'].includes(id)) {
    const series = Number.parseInt(release.version, 10) === 8 ? 'drbd90' : 'drbd9x';
    return { utilities: `${series}-utils`, module: `kmod-${series}` };
  }
  if (family === 'suse') return { utilities: 'drbd-utils', module: 'drbd-kmp-default' };
  return { utilities: 'drbd-utils', module: id === 'ubuntu' ? 'linux-modules-extra' : 'drbd-dkms' };
}
