import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { join } from 'node:path';
import type { Driver } from './driver';
import { driverOf } from './drivers';
import { socketDirectory } from './fencing';
import { type InstanceRecord, instanceDirectory, wardenLog } from './instance';

/**
 * Serves as the power switch (or the BMCs) of an instance, outside its nodes, on a unix socket that the nodes see as a file:
 * it is reached when the lab's network is cut, as a management network would be.
 *
 *     GET  /nodes                      the nodes, one a line
 *     GET  /nodes/NAME                 on or off
 *     POST /nodes/NAME/off|on|reboot   200 only when it is so
 */
export function servePowerSwitch(instance: InstanceRecord): void {
  // Requests are served one after the other, as they come.
  let queue: Promise<void> = Promise.resolve();
  const server = createServer((request, response) => {
    queue = queue
      .then(() => serve(instance, request, response))
      .catch((error: unknown) => answer(response, 500, String(error)));
  });
  // Relative, because the whole path may be longer than the name of a socket may be.
  process.chdir(socketDirectory(instance.name));
  rmSync('socket', { force: true });
  server.listen('socket');
}

async function serve(instance: InstanceRecord, request: IncomingMessage, response: ServerResponse): Promise<void> {
  // Drop the request of a node that lost power while it was queued, so that one node survives a fencing race.
  await new Promise(setImmediate);
  if (request.socket.destroyed) return log(`${request.method} ${request.url}: not done, who asked has gone`);

  const [, , name = '', action] = (request.url ?? '').split('/');
  if (name === '') return answer(response, 200, instance.nodes.join('\n'));
  if (!instance.nodes.includes(name)) return answer(response, 404, `there is no node "${name}"`);
  const machine = driverOf(instance, name);
  if (request.method === 'POST') {
    if (existsSync(refusal(instance.name))) return answer(response, 503, `${action} of ${name} is refused`);
    await act(machine, `${instance.name}-${name}`, action);
  }
  answer(response, 200, machine.hasPower() ? 'on' : 'off');
}

async function act(machine: Driver, id: string, action: string | undefined): Promise<void> {
  log(`${id}: ${action}`);
  if (action === 'off' || action === 'reboot') await machine.powerOff();
  if (action === 'on' || action === 'reboot') await machine.powerOn();
  log(`${id}: ${action} done`);
}

function answer(response: ServerResponse, status: number, text: string): void {
  if (status !== 200) log(text);
  response.writeHead(status, { 'Content-Type': 'text/plain' }).end(`${text}\n`);
}

function log(line: string): void {
  process.stdout.write(`${new Date().toISOString()} ${line}\n`);
}

/** While this file exists, the switch refuses requests. */
function refusal(instance: string): string {
  return join(instanceDirectory(instance), 'power-refuses');
}

/** Makes the power switch refuse or accept requests. */
export function setPowerSwitch(instance: string, does: 'work' | 'refuse'): void {
  if (does === 'refuse') writeFileSync(refusal(instance), '');
  else rmSync(refusal(instance), { force: true });
}

/** A node whose power the power switch has cut, by its own log. */
export interface Fencing {
  /** When that was done, in ms since 1970. */
  readonly at: number;
  readonly node: string;
}

/** All that was fenced in an instance. */
export function fencingsOf(instance: string): Fencing[] {
  const text = readFileSync(wardenLog(instance), 'utf8');
  const lines = text.matchAll(new RegExp(`^(\\S+) ${instance}-(\\S+): (?:off|reboot) done$`, 'gm'));
  return [...lines].map(([, at = '', node = '']) => ({ at: Date.parse(at), node }));
}
