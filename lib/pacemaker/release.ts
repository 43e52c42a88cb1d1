/** The release in a version of Pacemaker, without a build suffix: 2.0.4 for 2.0.4-6.el8. */
export function releaseNumber(version: string | undefined): string | undefined {
  return /^\d+\.\d+\.\d+/.exec(version ?? '')?.[0];
}

/** False if the version is not known. */
export function isReleaseBefore(version: string | undefined, other: string): boolean {
  const release = releaseNumber(version);
  return release !== undefined && release.localeCompare(other, 'en', { numeric: true }) < 0;
}
