import fs from 'node:fs';

// Tests may not run as root. So after an import of this file, each directory in a `home` seems to belong to `homeOwner`.

export const homeOwner = 1777;

const { lstatSync } = fs;
fs.lstatSync = (path, options) => {
  const stats = lstatSync(path, options);
  return stats && /\/(home|nfs)\/\w+$/.test(String(path)) ? Object.assign(stats, { uid: homeOwner }) : stats;
};
