import { join } from 'node:path';
import { readLocalFile } from '../../host/files/local-file';
import { type CommandResult, run } from '../../host/programs/run';
import type { Device } from './devices';

/** The value in the CIB of a parameter that cibsecret keeps in a file. */
export const secretPlaceholder = 'lrm://';
const secretsDirectory = '/var/lib/pacemaker/lrm/secrets';

/** With this, the stock agents drop their own timeouts, which are too short for a slow BMC, as they do for Pacemaker. */
const env = { PCMK_service: 'pacemaker-fenced' };

/** The value that a device's agent gets for a parameter. */
export function parameterValue({ id, params }: Device, name: string): string | undefined {
  if (params[name] !== secretPlaceholder) return params[name];
  return readLocalFile(join(secretsDirectory, id, name))?.trimEnd() ?? '';
}

/** Runs an action of a device's agent on this node. The parameters go to its standard input. */
export function runFenceAgent(device: Device, action: string, timeoutMs: number): Promise<CommandResult> {
  const names = Object.keys(device.params).filter((name) => !name.startsWith('pcmk_'));
  const lines = names.map((name) => `${name}=${parameterValue(device, name)}\n`);
  return run(device.agent, [], { input: `${lines.join('')}action=${action}\n`, env, timeoutMs });
}
