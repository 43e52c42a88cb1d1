import type { Test } from 'tap';
import { Deadline } from '../../../../lib/ocf/deadline';
import { scanHost } from '../../../../lib/readiness/comparison/scan';
import { type MachineOptions, machine, type Program } from '../../agents/machine';

export const key = Buffer.alloc(32, 1);
export const minute = () => Deadline.in(60_000);

/** Pacemaker's node attributes. `on(node)` is attrd_updater on that node. */
export function attributeStore() {
  const values = new Map<string, Map<string, string>>();
  const on =
    (node: string): Program =>
    ([, name = '', action = '', ...rest]) => {
      const byNode = values.get(name) ?? new Map();
      if (action.startsWith('--update=')) values.set(name, byNode.set(node, action.slice('--update='.length)));
      const wanted = [...byNode].filter(([host]) => action === '--query' && (rest[0] === '--all' || rest[1] === host));
      if (action === '--query' && wanted.length === 0) return { code: 105, stderr: 'attribute does not exist' };
      return wanted.map(([host, value]) => `name="${name}" host="${host}" value="${value}"\n`).join('');
    };
  return { values, on };
}

/** Runs `work` on a simulated host, which exists only meanwhile. */
export async function onHost<T>(t: Test, name: string, options: MachineOptions, work: () => Promise<T>): Promise<T> {
  let result: T;
  await t.test(name, async (inner) => {
    machine(inner, { ...options, programs: { ip: () => '[]', ...options.programs } });
    result = await work();
    inner.pass('ran');
  });
  return result;
}

export async function listed(isActive = false) {
  const scope = { shared: ['/install', '/tftpboot'], following: ['/install', '/tftpboot'], setUpAt: 0 };
  return (await scanHost({ isActive, scope }, key, {}, minute())).listing;
}
