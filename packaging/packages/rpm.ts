import { basename, join, resolve } from 'node:path';
import { emptyDirSync, lstatSync, mkdirSync, renameSync, symlinkSync, writeFileSync } from 'fs-extra';
import { wrapped } from '../documents/roff';
import type { Runtime } from '../notices/components';
import {
  allBelow,
  dependencies,
  type PackageMetadata,
  programLicenses,
  recommended,
  removalGuard,
  runSystemTool,
} from './common';

/** Makes the package of the tree at `stage`; returns its path. */
export function makeRpm(facts: PackageMetadata, runtime: Runtime, stage: string, target: string): string {
  const top = resolve(stage, '..', 'rpmbuild');
  emptyDirSync(top);
  // Only Enterprise Linux 8 needs this filter. It must precede the site's own rules.
  mkdirSync(join(stage, 'etc/rsyslog.d'), { recursive: true });
  symlinkSync('../../usr/share/xcatha/rsyslog.conf', join(stage, 'etc/rsyslog.d/00-xcatha.conf'));
  const files = allBelow(stage).map((name): PackagedFile => {
    if (lstatSync(join(stage, name)).isDirectory()) return { path: `/${name}`, kind: 'directory' };
    return { path: `/${name}`, kind: name.startsWith('usr/share/doc/') ? 'document' : 'file' };
  });
  const spec = join(top, 'xcatha.spec');
  writeFileSync(spec, specFile(facts, runtime, resolve(stage), files));
  runSystemTool(
    'rpmbuild',
    ['-bb', '--define', `_topdir ${top}`, '--define', '_binary_payload w3.gzdio', spec],
    'rpm or rpm-build',
  );
  const packageFile = allBelow(join(top, 'RPMS')).find((name) => name.endsWith('.rpm'));
  if (!packageFile) throw new Error(`rpmbuild produced no package in ${top}`);
  const file = join(target, basename(packageFile));
  renameSync(join(top, 'RPMS', packageFile), file);
  return file;
}

/** An entry of the staged tree, with its path on the target host. */
interface PackagedFile {
  readonly path: string;
  readonly kind: 'file' | 'document' | 'directory';
}

/** Directory trees that only this package owns, and that are removed with it. */
const ownTrees = [
  '/usr/lib/xcatha',
  '/usr/lib/ocf/resource.d/xcat',
  '/usr/share/xcatha',
  '/usr/share/doc/xcatha',
  '/usr/share/crmsh/scripts/xcat-mn',
];

function isOwn(directory: string): boolean {
  return ownTrees.some((top) => directory === top || directory.startsWith(`${top}/`));
}

/**
 * Returns the RPM spec. The tree at `stage` is packaged unchanged: it is already built, and stripping the executable would remove the code
 * that Bun appended to it.
 */
function specFile(facts: PackageMetadata, runtime: Runtime, stage: string, files: readonly PackagedFile[]): string {
  const lines = [
    '%global debug_package %{nil}',
    '%global __os_install_post %{nil}',
    '%global _build_id_links none',
    '%global use_source_date_epoch_as_buildtime 1',
    '%global clamp_mtime_to_source_date_epoch 1',
    '%global _buildhost localhost',
    'Name: xcatha',
    `Version: ${facts.version}`,
    `Release: ${facts.release}`,
    `Summary: ${facts.summary}`,
    `License: ${programLicenses(facts).join(' AND ')}`,
    ...(runtime === 'node' ? ['BuildArch: noarch', 'AutoReqProv: no'] : []),
    ...dependencies(runtime, 'rpm').map((name) => `Requires: ${name}`),
    `Recommends: ${recommended.rpm}`,
    '',
    '%description',
    ...wrapped(facts.description, 78),
    '',
    '%install',
    'mkdir -p %{buildroot}',
    `cp -a ${stage}/. %{buildroot}`,
    '',
    // When it fails, an installed version stays as it is.
    ...(runtime === 'bun' ? ['%pre', facts.cpuCheck] : []),
    '%preun',
    'if [ "$1" = 0 ]; then',
    ...removalGuard.split('\n'),
    'fi',
    '',
    '%postun',
    // The unit is gone after a removal, and after a downgrade to a version without the guard.
    '[ ! -e /usr/lib/systemd/system/xcatha-disk.service ] || exit 0',
    facts.diskGuardRemoval,
    '%files',
    '%defattr(-, root, root, -)',
    ...files.flatMap(fileLine),
  ];
  return `${lines.join('\n')}\n`;
}

function fileLine({ path, kind }: PackagedFile): string[] {
  if (kind === 'directory') return isOwn(path) ? [`%dir ${path}`] : [];
  // rpm installs these even with --excludedocs.
  if (['LICENSE', 'THIRD-PARTY-NOTICES'].includes(basename(path))) return [`%license ${path}`];
  return [kind === 'document' ? `%doc ${path}` : path];
}
