import { test } from 'tap';
import type { HeldAddress } from '../../../lib/host/network/addresses';
import { preflight } from '../../../lib/setup/preflight';
import { Refusal } from '../../../lib/site/refusal';
import { maskWarning, vipPlacementProblem } from '../../../lib/site/rules/admission';
import { printed, recordingLog } from '../support';
import { options } from './samples';

test('templates that are not there are refused with all the rest', async (t) => {
  const wrong = { ...options, nic: 'absent0', directory: '/nonexistent', templates: '/nonexistent/templates' };
  const error = await preflight(wrong, undefined, recordingLog(), () => {}).catch((problem: unknown) => problem);
  if (!(error instanceof Refusal)) throw error;
  const problem = 'cannot read the template /nonexistent/templates/group.crm: there is no such file';
  t.ok(error.problems.includes(problem), error.message);
  t.ok(
    error.problems.includes(
      'there is no directory /nonexistent: mount the shared storage first, then make it (mkdir -p /nonexistent)',
    ),
  );
});

const held: readonly HeldAddress[] = [
  { nic: 'lo', ip: '127.0.0.1', prefix: 8, label: 'lo' },
  { nic: 'eth0', ip: '10.0.0.1', prefix: 24, label: 'eth0' },
  { nic: 'eth1', ip: '192.168.1.1', prefix: 24, label: 'eth1' },
];

test('an address within the network of its interface has a place', async (t) => {
  t.equal(printed(vipPlacementProblem)('10.0.0.100', 'eth0', undefined, held), undefined);
  t.equal(printed(vipPlacementProblem)('10.0.0.100', 'eth0', '255.255.255.0', held), undefined);
});

test('an address outside every network of the interface has none, with the networks named', async (t) => {
  t.match(
    printed(vipPlacementProblem)('192.168.1.100', 'eth0', undefined, held),
    /outside every network of eth0 \(it has 10\.0\.0\.1\/24\)/,
  );
  t.match(
    printed(vipPlacementProblem)('10.0.1.100', 'eth0', '16', held),
    /^10\.0\.1\.100\/16 is outside every network of eth0/,
  );
  t.match(printed(vipPlacementProblem)('10.0.0.100', 'eth0', '30', held), /outside every network/);
});

test('the first and the last address of a network are no host', async (t) => {
  t.match(
    printed(vipPlacementProblem)('10.0.0.0', 'eth0', undefined, held),
    /network itself \(\/24\): give another --vip/,
  );
  t.match(printed(vipPlacementProblem)('10.0.0.255', 'eth0', undefined, held), /broadcast address/);
});

test("the node's own address is not taken for the virtual one", async (t) => {
  t.match(printed(vipPlacementProblem)('10.0.0.1', 'eth0', undefined, held), /only address in its network/);
});

test('an address that the node has already must be in the right place', async (t) => {
  const vip = (nic: string, prefix: number): HeldAddress => ({ nic, ip: '10.0.0.100', prefix, label: undefined });
  t.equal(printed(vipPlacementProblem)('10.0.0.100', 'eth0', undefined, [...held, vip('eth0', 24)]), undefined);
  t.match(
    printed(vipPlacementProblem)('10.0.0.100', 'eth0', undefined, [...held, vip('eth0', 32)]),
    /has 10\.0\.0\.100\/32 on eth0 already, not \/24/,
  );
  t.match(printed(vipPlacementProblem)('10.0.0.100', 'eth0', undefined, [...held, vip('eth1', 24)]), /on eth1 already/);
});

test('the mask of the network, or of the address alone, is nothing to wonder at', async (t) => {
  const vip = (prefix: number): HeldAddress => ({ nic: 'eth0', ip: '10.0.0.100', prefix, label: undefined });
  t.equal(printed(vipPlacementProblem)('10.0.0.100', 'eth0', '32', held), undefined);
  t.match(printed(vipPlacementProblem)('10.0.1.100', 'eth0', '32', held), /outside every network/);
  t.equal(printed(maskWarning)(vip(24), held), undefined);
  t.equal(printed(maskWarning)(vip(32), [...held, vip(32)]), undefined);
  t.match(printed(maskWarning)(vip(16), held), /^--netmask \/16: eth0 has 10\.0\.0\.1\/24/);
});
