import { mergeModel } from '../../../../lib/cluster/change/reconcile';
import { buildModel, fenceDeviceMeta } from '../../../../lib/cluster/configuration/model';
import { plannedFencing } from '../../../../lib/cluster/fencing/plan';
import type { FenceDeviceSpec } from '../../../../lib/cluster/fencing/request';
import { type Cib, parseCib } from '../../../../lib/pacemaker/cib';
import { type Level, readFencing } from '../../../../lib/pacemaker/fencing/topology';
import { usual } from '../sources';

type Values = Record<string, string>;

function pairs(set: string, id: string, values: Values) {
  const entries = Object.entries(values).map(
    ([name, value]) => `<nvpair id="${id}-${name}" name="${name}" value="${value}"/>`,
  );
  return entries.length > 0 ? `<${set} id="${id}">${entries.join('')}</${set}>` : '';
}

export function device(id: string, type: string, params: Values = {}, meta: Values = {}) {
  const sets = pairs('instance_attributes', `${id}-params`, params) + pairs('meta_attributes', `${id}-meta`, meta);
  return `<primitive id="${id}" class="stonith" type="${type}">${sets}</primitive>`;
}

/** A power device for one node. */
export function ipmi(id: string, node: string, params: Values = {}, meta: Values = {}) {
  return device(id, 'fence_ipmilan', { pcmk_host_list: node, ...params }, meta);
}

export const arbiterParams = {
  ip: usual.ip,
  pcmk_action_limit: '-1',
  pcmk_off_retries: '1',
  pcmk_host_list: 'mn1,mn2',
};
export const arbiter = device('fence-xcatha', 'fence_xcatha', arbiterParams, fenceDeviceMeta);
export const ownDevices = [ipmi('fence-mn1', 'mn1'), ipmi('fence-mn2', 'mn2')];

/** A level with the id that the set-up gives it. */
export function level(node: string, index: number, devices: string, id = `fence-${node}-level-${index}`) {
  return `<fencing-level id="${id}" target="${node}" index="${index}" devices="${devices}"/>`;
}

export const ownLevels = [level('mn1', 1, 'fence-xcatha,fence-mn1'), level('mn2', 1, 'fence-xcatha,fence-mn2')];

/** Two nodes; mn1 has the attribute rack=a. */
export function cluster(resources: string[], levels: string[] = [], properties: Values = {}, constraints = '') {
  return parseCib(`<cib validate-with="pacemaker-3.9"><configuration>
    <crm_config>${pairs('cluster_property_set', 'options', properties)}</crm_config>
    <nodes><node id="1" uname="mn1">${pairs('instance_attributes', 'n1', { rack: 'a' })}</node><node id="2" uname="mn2"/></nodes>
    <resources>${resources.join('')}</resources>
    <constraints>${constraints}</constraints>
    <fencing-topology>${levels.join('')}</fencing-topology>
  </configuration></cib>`);
}

export function request(node: string, agent = 'fence_ipmilan', params: Values = {}): FenceDeviceSpec {
  return { node, agent, params };
}

export const bothNodes = [request('mn1'), request('mn2')];

export function lines(levels: readonly Level[]) {
  return levels.map(({ target, index, devices }) => `${target} ${index}: ${devices.join()}`).sort();
}

/** The topology after a run of the set-up. */
export function planned(cib: Cib, fences: FenceDeviceSpec[] = []) {
  return lines(plannedFencing(readFencing(cib), fences).levels);
}

/** What a run of the set-up does; `changes` has those that concern fencing. */
export function registration(cib: Cib, fences: FenceDeviceSpec[] = [], options = usual) {
  const carried = mergeModel(buildModel(options, { fences, existing: readFencing(cib) }), cib);
  const changes = carried.changes.filter((line) => !/^add (group|resource|operation|order|colocation)/.test(line));
  return { ...carried, changes };
}
