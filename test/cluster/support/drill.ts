import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Test } from 'tap';
import type { LabNode } from '../../lab';
import { projectRoot } from '../../lab/paths';
import { waitUntil } from '../../lab/processes';
import type { Site } from './site';

// Helpers for the tests of xcatha-failover --drill.

export const patienceMs = 300_000;

/** The matching commands of a page in docs/guide, joined into one shell command. */
export function commandsOfGuide(page: string, pattern: RegExp): string {
  const guide = readFileSync(join(projectRoot(), 'docs/guide', page), 'utf8');
  // A command goes on in the lines that are indented further.
  const commands = guide.match(/(?<=^ {4}).*(\n {5}.*)*/gm) ?? [];
  return commands.flatMap((line) => (pattern.test(line) ? [line.replace('* * * * * root ', '')] : [])).join(' && ');
}

/** Gives the nodes a sendmail that collects the mails in one file. */
export async function collectMail({ lab }: Site): Promise<void> {
  for (const node of lab.nodes)
    await node.writeFile('/usr/sbin/sendmail', '#!/bin/sh\nexec cat >>/shared/mail\n', 0o755);
  await lab.node('mn1').run(['install', '-o', 'hacluster', '/dev/null', '/shared/mail']);
}

export async function mails(node: LabNode): Promise<string> {
  return (await node.exec(['grep', '^Subject', '/shared/mail'])).stdout;
}

export function drill(node: LabNode, ...args: string[]) {
  return node.exec(['xcatha-failover', '--drill', ...args], { timeoutMs: 600_000 });
}

export async function hasConstraint(node: LabNode): Promise<boolean> {
  return (await node.run(['cibadmin', '-Q', '-o', 'constraints'])).includes('id="cli-');
}

export async function isBackHome(t: Test, site: Site, home: LabNode): Promise<void> {
  t.equal(await hasConstraint(home), false, 'no constraint is left');
  t.equal((await site.waitActive()).name, home.name);
}

/** Sends a drill a signal once its move has begun. */
export async function signalledDrill(node: LabNode, signal: string) {
  const ended = drill(node, '--force');
  await waitUntil(() => hasConstraint(node), patienceMs, 'the move has begun');
  const { pid } = JSON.parse(await node.readFile('/run/xcatha-failover.lock'));
  await node.run(['sh', '-c', `kill -${signal} ${pid}`]);
  return ended;
}
