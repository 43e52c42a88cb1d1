import { commandLines, type RemedyAction } from '../../../lib/findings/remedy';
import { type Edit, location, replace } from '../../conformance/takeover-cib';
import { editBy } from './host';

/** Commands that have the same effect on the CIB of a running pair. */
export interface ShellCase {
  /** As a message prints it. */
  readonly action?: RemedyAction;
  /** Selects the commands in the manual. */
  readonly manual?: RegExp;
  /** crm opens no editor without a terminal. */
  readonly needsTerminal?: true;
  /** Prepares the CIB. */
  readonly given?: Edit;
  /** An XPath that matches only after the command. */
  readonly adds?: string;
  /** An XPath that matches only before it. */
  readonly removes?: string;
}

const pair = (name: string, value: string) => `nvpair[@name="${name}"][@value="${value}"]`;
const pairOf = (id: string, name: string, value: string) => `//*[@id="${id}"]/*/${pair(name, value)}`;

/** A meta attribute that the command has to take back. */
function undoesMeta(id: string, name: string, value: string): ShellCase {
  const given = editBy(`crm_resource --resource ${id} --meta --set-parameter ${name} --parameter-value ${value}`);
  return { given, removes: pairOf(id, name, value) };
}

/** An attribute of mn1 that the command has to turn off. */
function undoesNodeAttribute(name: string): ShellCase {
  return { given: editBy(`crm_attribute --node mn1 --name ${name} --update on`), removes: pairOf('1', name, 'on') };
}

/** The manual's commands that stop and start a resource which the pair does not have. */
function stopAndStart(id: string): ShellCase[] {
  const added = replace('</resources>', `<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy"/>$&`);
  const { given: stopped, removes } = undoesMeta(id, 'target-role', 'Stopped');
  return [
    { manual: new RegExp(`resource (stop|disable) ${id}`), given: added, adds: removes },
    { manual: new RegExp(`resource (start|enable) ${id}`), given: (cib) => stopped(added(cib)), removes },
  ];
}

const withAlert = replace('</configuration>', '<alerts><alert id="xcat-alert" path="/bin/true"/></alerts>$&');
const filesystem = `<primitive id="fs-xcat" class="ocf" provider="heartbeat" type="Filesystem"><instance_attributes id="fs-values">
  <nvpair id="fs-device" name="device" value="/dev/mapper/old"/><nvpair id="fs-directory" name="directory" value="/shared/xcat"/>
  <nvpair id="fs-type" name="fstype" value="xfs"/></instance_attributes></primitive>`;
const drbdBan = 'drbd-fence-by-handler-xcat-drbd-xcat-clone';

export const cases: readonly ShellCase[] = [
  { action: { move: 'g-xcat' }, manual: /resource move g-xcat/, adds: '//rsc_location[starts-with(@id,"cli-ban")]' },
  {
    action: { clear: 'g-xcat' },
    manual: /resource clear g-xcat/,
    given: location('cli-ban-g-xcat-on-mn2', 'g-xcat', '-INFINITY'),
    removes: '//*[@id="cli-ban-g-xcat-on-mn2"]',
  },
  {
    action: { stop: 'g-xcat' },
    manual: /resource (stop|disable) g-xcat/,
    adds: pairOf('g-xcat', 'target-role', 'Stopped'),
  },
  {
    action: { start: 'g-xcat' },
    manual: /resource (start|enable) g-xcat/,
    ...undoesMeta('g-xcat', 'target-role', 'Stopped'),
  },
  ...['xcat-disk', 'fs-xcat'].flatMap(stopAndStart),
  {
    manual: /resource (param|update) fs-xcat/,
    given: replace('</resources>', `${filesystem}$&`),
    adds: pairOf('fs-xcat', 'device', '/dev/mapper/new'),
  },
  { action: { manage: 'g-xcat' }, ...undoesMeta('g-xcat', 'is-managed', 'false') },
  { action: { endMaintenance: 'g-xcat' }, ...undoesMeta('g-xcat', 'maintenance', 'true') },
  { action: { enableDevice: 'fence-mn1' }, ...undoesMeta('fence-mn1', 'target-role', 'Stopped') },
  {
    action: { edit: 'fence-mn1' },
    manual: / edit /,
    needsTerminal: true,
    adds: pairOf('fence-mn1', 'pcmk_host_list', 'edited-in-vi'),
  },
  {
    action: { setParameter: { resource: 'xcat-network', name: 'critical', value: 'named' } },
    manual: /critical.named/,
    adds: pairOf('xcat-network', 'critical', 'named'),
  },
  {
    action: { setParameter: { resource: 'xcat-vip', name: 'nic' } },
    given: editBy('crm_resource --resource xcat-vip --set-parameter nic --parameter-value eth0'),
    removes: '//nvpair[@name="nic"]',
  },
  { manual: /set_nameserver false/, adds: pairOf('xcat-vip', 'set_nameserver', 'false') },
  { manual: /xcat-network set stall_timeout/, adds: pairOf('xcat-network', 'stall_timeout', '240s') },
  { manual: /xcat-services stall_timeout/, adds: pairOf('xcat-services', 'stall_timeout', '240s') },
  { manual: /xcatha-retry.false/, adds: pairOf('g-xcat', 'xcatha-retry', 'false') },
  {
    action: { setProperty: { name: 'maintenance-mode', value: 'true' } },
    manual: /maintenance-mode=true/,
    adds: `//crm_config/*/${pair('maintenance-mode', 'true')}`,
  },
  {
    action: { setProperty: { name: 'maintenance-mode', value: 'false' } },
    manual: /maintenance-mode=false/,
    given: editBy('crm_attribute --type crm_config --name maintenance-mode --update true'),
    removes: `//crm_config/*/${pair('maintenance-mode', 'true')}`,
  },
  {
    action: { ban: { resource: 'fence-mn1', node: 'mn1' } },
    adds: '//rsc_location[@rsc="fence-mn1"][@node="mn1"][@score="-INFINITY"]',
  },
  {
    action: { deleteConstraint: drbdBan },
    manual: /delete drbd-fence/,
    given: location(drbdBan, 'g-xcat', '-INFINITY'),
    removes: `//*[@id="${drbdBan}"]`,
  },
  {
    action: { removeFromGroup: { group: 'g-xcat', resource: 'own' } },
    given: replace('</group>', '<primitive id="own" class="ocf" provider="pacemaker" type="Dummy"/>$&'),
    adds: '//resources/primitive[@id="own"]',
  },
  { manual: /node standby mn1/, adds: pairOf('1', 'standby', 'on') },
  { action: { unstandby: 'mn1' }, manual: /node (online|unstandby) mn1/, ...undoesNodeAttribute('standby') },
  {
    manual: /node maintenance mn1/,
    adds: '//node[@id="1"]/*/nvpair[@name="maintenance"][@value="on" or @value="true"]',
  },
  { action: { endNodeMaintenance: 'mn1' }, ...undoesNodeAttribute('maintenance') },
  {
    action: {
      createDevice: {
        id: 'fence-xcatha',
        agent: 'fence_xcatha',
        parameters: 'ip=10.0.0.100',
        monitor: 'interval=60s timeout=60s',
        meta: 'failure-timeout=5min',
      },
    },
    adds: pairOf('fence-xcatha', 'target-role', 'Stopped'),
  },
  {
    action: { setLevels: ['mn1', 'mn2'].map((node) => ({ node, levels: [['fence-xcatha', 'fence-mn1']] })) },
    given: replace('</resources>', '<primitive id="fence-xcatha" class="stonith" type="fence_xcatha"/>$&'),
    adds: '//fencing-level[@target="mn2"][@index="1"][@devices="fence-xcatha,fence-mn1"]',
  },
  { manual: /configure alert/, adds: '//alert[recipient]/select/select_attributes/attribute[@name="xcatha-ready"]' },
  { manual: /alert create id=/, adds: '//alert[@id="xcat-alert"]' },
  { manual: /alert recipient add/, given: withAlert, adds: '//recipient[@value="admin@cluster.example"]' },
  { manual: /(delete|remove) xcat-alert/, given: withAlert, removes: '//alert' },
];

/** These need a running cluster, at least in the newest shell, so the test only looks them up in the shell's help. */
export const liveSubcommands: readonly string[] = [
  'crm cluster remove',
  'crm resource cleanup',
  'crm resource refresh',
  'crm resource restart',
  'crm script run',
  'pcs cluster node remove',
  'pcs host auth',
  'pcs resource cleanup',
  'pcs resource debug-monitor',
  'pcs resource move',
  'pcs resource refresh',
  'pcs resource restart',
  'pcs stonith sbd enable',
];

export const shells = ['crm', 'pcs'] as const;

/** The commands of a case that can run on a CIB file. */
export function commandsOf({ action, manual }: ShellCase, inManual: readonly string[]): string[] {
  const printed = action ? shells.map((shell) => commandLines(action, shell).join(' && ')) : [];
  const all = new Set([...printed, ...inManual.filter((command) => manual?.test(command))]);
  return [...all].filter((command) => !liveSubcommands.some((live) => command.startsWith(live)));
}
