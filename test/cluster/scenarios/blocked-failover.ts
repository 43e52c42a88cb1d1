import type { Test } from 'tap';
import { waitUntil } from '../../lab/processes';
import type { Scenarios, Site } from '../support/site';

/** Shell text, in which $1 is the passive node and $2 the active one. Neither script moves or stops the management node. */
interface Blocked {
  readonly cause: RegExp;
  readonly make: string;
  readonly repair: string;
}

const create = (scope: string, xml: string) => `cibadmin --create --scope ${scope} --xml-text "${xml}"`;
const remove = (...ids: string[]) => ids.map((id) => `cibadmin --delete --xpath "//*[@id='${id}']"`).join('\n');
const ban = (resource: string) =>
  create('constraints', `<rsc_location id='away' rsc='${resource}' node='$1' score='-INFINITY'/>`);

const states: readonly Blocked[] = [
  { cause: /constraint away \(for xcat-network\)/, make: ban('xcat-network'), repair: remove('away') },
  {
    cause: /constraint uplink \(by the node attribute link\)/,
    make: `crm_attribute --node $2 --name link --update 1
      ${create('constraints', "<rsc_location id='uplink' rsc='g-xcat'><rule id='down' score='-100'><expression id='unset' attribute='link' operation='not_defined'/></rule></rsc_location>")}`,
    repair: `${remove('uplink')}; crm_attribute --node $2 --name link --delete`,
  },
  {
    cause: /node-health-strategy=migrate-on-red, mn\d counts as unhealthy \(#health-disk=red\)/,
    make: `crm_attribute --node $1 --name '#health-disk' --update red
      crm_attribute --name node-health-strategy --update migrate-on-red`,
    repair: `crm_attribute --name node-health-strategy --delete; crm_attribute --node $1 --name '#health-disk' --delete`,
  },
  {
    cause: /fail count of xcat-network/,
    make: `crm_attribute --node $1 --lifetime reboot --name 'fail-count-xcat-network#monitor_20000' --update 3
      until cibadmin --query | grep -q fail-count-xcat-network; do sleep 0.2; done`,
    repair: `crm_attribute --node $1 --lifetime reboot --name 'fail-count-xcat-network#monitor_20000' --delete`,
  },
  {
    cause: /constraint away \(for licence; see also together\)/,
    make: `${create('resources', "<primitive id='licence' class='ocf' provider='pacemaker' type='Dummy'/>")}
      ${ban('licence')}
      ${create('constraints', "<rsc_colocation id='together' rsc='g-xcat' with-rsc='licence' score='INFINITY'/>")}`,
    repair: remove('together', 'away', 'licence'),
  },
];

export const blockedScenarios: Scenarios = {
  'status reports each obstacle to a failover, and a move is refused until it is repaired': nameBlocked,
};

async function nameBlocked(t: Test, site: Site): Promise<void> {
  const active = await site.waitActive();
  const passive = site.other(active);
  const shell = (script: string) => active.run(['sh', '-ec', script, 'sh', passive.name, active.name]);
  const configuration = () => active.run(['cibadmin', '--query', '--scope', 'configuration']);
  const status = async () => {
    const { code, stdout } = await passive.exec(['xcatha-setup', 'status', '--json'], { timeoutMs: 60_000 });
    const { activeNode, canFailOver, notes } = JSON.parse(stdout);
    return { code, activeNode, canFailOver, notes: notes.join('\n') };
  };
  for (const { cause, make, repair } of states) {
    await shell(make);
    const before = await configuration();
    t.match(await status(), { code: 1, activeNode: active.name, canFailOver: false, notes: cause }, String(cause));
    t.match(await active.exec(['xcatha-failover', '--deactivate'], { timeoutMs: 90_000 }), { code: 2, stderr: cause });
    t.equal(await configuration(), before, 'the refusal changed nothing');
    await shell(repair);
    const isClear = async () => !(await status()).notes.includes('fail over');
    await t.resolves(waitUntil(isClear, 60_000, 'the verdict clears'));
  }
}
