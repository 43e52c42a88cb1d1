import { chmodSync, cpSync } from 'node:fs';
import { join } from 'node:path';
import { outputFileSync } from 'fs-extra';
import { unlistedDirectives } from '../platform/directives';
import { programs, type Usage, wordsOf } from '../platform/programs';
import { compileLibrary } from './library';
import type { LabNode } from './node';
import { labFile } from './paths';
import { ensurePrograms } from './prerequisites';
import type { Profile } from './profile';
import { debian12, words } from './profile-debian';

// files/el8-guard.c has the same directories.
const lists = '/usr/lib/el8-guard';
const logs = '/var/log/el8-guard';

const ownPrograms = words(`
  xcatha xcatha-setup xcatha-failover fence_xcatha xcat-vip xcat-shareddata xcat-db xcat-services`);

/**
 * Debian 12 with the limits of Enterprise Linux 8: xcatha may run only what test/platform lists, and finds EL8's journal messages and
 * sshd_config. It is a layer over the image of debian12, so it takes no time to build.
 */
export const el8 = {
  ...debian12,
  async writeLayer(layer, log) {
    const write = (path: string, lines: readonly string[]) =>
      outputFileSync(join(layer, path), lines.map((line) => `${line}\n`).join(''));
    cpSync(labFile('el8'), layer, { recursive: true });
    write(`${lists}/.own`, ownPrograms);
    for (const [name, usage] of programs) write(`${lists}/${name}`, linesOf(usage));
    for (const name of ['refused', 'passed']) {
      write(`${logs}/${name}`, []);
      // Some programs run as the database's user.
      chmodSync(join(layer, logs, name), 0o666);
    }
    const library = `${lists}/.guard.so`;
    await ensurePrograms({ gcc: 'gcc' }, log);
    await compileLibrary('el8-guard.c', join(layer, library));
    write('/etc/ld.so.preload', [library]);
  },
} as const satisfies Profile;

function linesOf({ options, commands, properties, runsCommand }: Usage): string[] {
  return [
    ...wordsOf(options),
    ...wordsOf(commands).map((name) => `command ${name}`),
    ...wordsOf(properties).map((name) => `property ${name}`),
    ...(runsCommand ? ['runs-command'] : []),
  ];
}

/** What xcatha has used on an el8 node, although it is not listed: the calls that were refused so far, and directives of its drop-ins. */
export async function unlistedUses(node: LabNode): Promise<string[]> {
  const search = ['/etc/systemd/system', '/run/systemd/system', '-type', 'f', '-name', '*xcatha*'];
  const dropIns = await node.run(['find', ...search, '-exec', 'cat', '{}', '+']);
  return [...(await logged(node, 'refused')), ...unlistedDirectives(dropIns)];
}

/** The programs that xcatha has run on an el8 node. */
export function checkedPrograms(node: LabNode): Promise<string[]> {
  return logged(node, 'passed');
}

async function logged(node: LabNode, name: string): Promise<string[]> {
  return (await node.run(['sort', '--unique', `${logs}/${name}`])).split('\n').filter(Boolean);
}
