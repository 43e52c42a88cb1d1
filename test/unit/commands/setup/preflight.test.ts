import { test } from 'tap';
import { Refusal } from '../../../../lib/changes/runner/refusal';
import { localNodesWarnings } from '../../../../lib/commands/setup/member-preflight';
import { preflight } from '../../../../lib/commands/setup/preflight';
import { findingText } from '../../../../lib/findings/finding';
import type { NicAddress } from '../../../../lib/host/network/addresses';
import { netmaskWarning } from '../../../../lib/inspection/rules/netmask';
import { vipPlacementProblem } from '../../../../lib/inspection/rules/prerequisites';
import { printed, recordingLog } from '../../support';
import { options } from './samples';

test('missing templates are reported together with the other preflight problems', async (t) => {
  const wrong = { ...options, nic: 'absent0', directory: '/nonexistent', templates: '/nonexistent/templates' };
  const error = await preflight(wrong, undefined, recordingLog()).catch((problem: unknown) => problem);
  if (!(error instanceof Refusal)) throw error;
  const problem = 'cannot read the template /nonexistent/templates/group.crm: there is no such file';
  t.ok(error.problems.includes(problem), error.message);
  t.ok(
    error.problems
      .map(findingText)
      .includes(
        'there is no directory /nonexistent: mount the shared storage first, then make it: mkdir -p /nonexistent',
      ),
  );
});

const held: readonly NicAddress[] = [
  { nic: 'lo', ip: '127.0.0.1', prefix: 8, label: 'lo' },
  { nic: 'eth0', ip: '10.0.0.1', prefix: 24, label: 'eth0' },
  { nic: 'eth1', ip: '192.168.1.1', prefix: 24, label: 'eth1' },
];

test("an address within its interface's network is accepted", async (t) => {
  t.equal(printed(vipPlacementProblem)('10.0.0.100', 'eth0', undefined, held), undefined);
  t.equal(printed(vipPlacementProblem)('10.0.0.100', 'eth0', '255.255.255.0', held), undefined);
});

test("an address outside its interface's networks is refused, and the networks are listed", async (t) => {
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

test('network and broadcast addresses are refused as the virtual address', async (t) => {
  t.match(
    printed(vipPlacementProblem)('10.0.0.0', 'eth0', undefined, held),
    /network itself \(\/24\): give another --vip/,
  );
  t.match(printed(vipPlacementProblem)('10.0.0.255', 'eth0', undefined, held), /broadcast address/);
});

test("the node's own address is refused as the virtual address", async (t) => {
  t.match(printed(vipPlacementProblem)('10.0.0.1', 'eth0', undefined, held), /only address in its network/);
});

test('a virtual address that is already configured must have the right interface and prefix', async (t) => {
  const vip = (nic: string, prefix: number): NicAddress => ({ nic, ip: '10.0.0.100', prefix, label: undefined });
  t.equal(printed(vipPlacementProblem)('10.0.0.100', 'eth0', undefined, [...held, vip('eth0', 24)]), undefined);
  t.match(
    printed(vipPlacementProblem)('10.0.0.100', 'eth0', undefined, [...held, vip('eth0', 32)]),
    /has 10\.0\.0\.100\/32 on eth0 already, not \/24/,
  );
  t.match(printed(vipPlacementProblem)('10.0.0.100', 'eth0', undefined, [...held, vip('eth1', 24)]), /on eth1 already/);
});

test('an address that the cluster runs here may get another prefix, but not another interface', async (t) => {
  const started = (nic: string) => [...held, { nic, ip: '10.0.0.100', prefix: 23, label: undefined }];
  t.equal(printed(vipPlacementProblem)('10.0.0.100', 'eth0', '24', started('eth0'), true), undefined);
  t.match(printed(vipPlacementProblem)('10.0.0.100', 'eth0', '24', started('eth1'), true), /on eth1 already/);
});

test("a netmask gets a warning unless it is the network's or /32", async (t) => {
  const vip = (prefix: number): NicAddress => ({ nic: 'eth0', ip: '10.0.0.100', prefix, label: undefined });
  t.equal(printed(vipPlacementProblem)('10.0.0.100', 'eth0', '32', held), undefined);
  t.match(printed(vipPlacementProblem)('10.0.1.100', 'eth0', '32', held), /outside every network/);
  t.equal(printed(netmaskWarning)(vip(24), held), undefined);
  t.equal(printed(netmaskWarning)(vip(32), [...held, vip(32)]), undefined);
  t.match(printed(netmaskWarning)(vip(16), held), /^--netmask \/16: eth0 has 10\.0\.0\.1\/24/);
});

/** The warnings for mn2, whose xCAT has this many nodes, when it joins data that began with 10. */
function joiningWith(nodes: number | undefined, giveUpOwnData = false): Promise<string[]> {
  const member = {
    options: { ...options, giveUpOwnData },
    site: { inventory: async () => (nodes === undefined ? undefined : { nodes, rows: {} }) },
    cluster: { node: 'mn2', clusterNodes: ['mn1', 'mn2'] },
    ofCluster: { registered: true, banned: ['mn2'] },
    storage: { origin: { node: 'mn1', nodes: 10 } },
  };
  return localNodesWarnings(member as never);
}

test('a joining node whose local nodes cannot be counted gets a warning, and is not refused', async (t) => {
  t.match(await joiningWith(undefined), [/^the local xCAT does not answer, .* \/shared \(10\): .* unused$/]);
  t.strictSame(await joiningWith(undefined, true), []);
});

test('a joining node is warned or refused only if it has more nodes than the shared data', async (t) => {
  for (const nodes of [0, 10]) t.strictSame(await joiningWith(nodes), []);
  t.match(await joiningWith(20), [/^the local xCAT defines 20 nodes, the data on \/shared only 10: .* unused$/]);
  await t.rejects(joiningWith(21), Refusal);
  t.strictSame(await joiningWith(21, true), []);
});
