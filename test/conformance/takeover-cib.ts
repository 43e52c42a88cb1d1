import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { buildModel, type ClusterOptions } from '../../lib/cluster/configuration/model';
import { render } from '../../lib/cluster/configuration/render';
import { drbdClone } from '../../lib/features/drbd/resources';
import { extraVipResources } from '../../lib/features/extra-vips/resources';
import { unitResources } from '../../lib/features/units/resources';
import { templates, usual } from '../unit/cluster/sources';

// CIB files of a running pair, edits of them, and what Pacemaker's own tools make of them. Only the configuration comes from the product.

export type Edit = (cib: string) => string;

export const cibFile = '/tmp/cib.xml';

const env = { PATH: '/usr/sbin:/usr/bin', CIB_file: cibFile, CIB_shadow_dir: '/tmp' };

function tool(program: string, args: readonly string[], input = ''): string {
  return execFileSync(program, args, { env, input, encoding: 'utf8', stdio: 'pipe' });
}

/** Lets the cluster react, until it has nothing left to do. */
export function settled(cib: string, ...event: string[]): string {
  writeFileSync(cibFile, cib);
  for (let count = 0; count < 6; count++) {
    const args = ['--in-place', '--xml-file', cibFile, ...(count === 0 ? event : [])];
    const { status, stdout: log, stderr } = spawnSync('crm_simulate', args, { env, encoding: 'utf8' });
    if (status !== 0 && !stderr.includes('invalid transition')) throw new Error(stderr);
    if (!/\* (Resource action|Fencing)/.test(log)) break;
  }
  return readFileSync(cibFile, 'utf8');
}

export const extraAddress = 'xcat-vip-10.1.0.100';
const members = ['xcat-vip', 'xcat-shareddata', 'xcat-db', 'xcat-services'];
export const resources = [...members, 'xcat-network', extraAddress, 'xcat-unit-slurmctld'];

/** The node on which all of these run. */
export function placeOf(cib: string, ids = resources): string | undefined {
  writeFileSync(cibFile, cib);
  const text = tool('crm_mon', ['-1', '--inactive']);
  const isOn = (node: string) => (id: string) => new RegExp(`\\* ${id}\\s+\\S+\\s+Started ${node}\\b`).test(text);
  return ['mn1', 'mn2', 'mn3'].find((node) => ids.every(isOn(node)));
}

/**
 * The management node on mn1, with a further address, a critical unit, fencing and --ping; and a resource of the site's own. It is on DRBD,
 * unless the options of a `sharedDisk` are given.
 */
export function runningCluster(nodes = ['mn1', 'mn2'], sharedDisk?: ClusterOptions): string {
  const model = buildModel(usual, {
    further: [
      ...extraVipResources([{ ip: '10.1.0.100' }]),
      ...unitResources([{ name: 'slurmctld', critical: true }]),
      ...(sharedDisk ? [] : [drbdClone(false)]),
    ],
    filesystem: { device: '/dev/drbd0', type: 'ext4' },
    fences: nodes.map((node) => ({ node, agent: 'fence_ipmilan', params: { password: 'a<&"secret' } })),
    ping: ['10.0.0.254'],
    ...sharedDisk,
  });
  const states = nodes.map(
    (
      node,
      at,
    ) => `<node_state id="${at + 1}" uname="${node}" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="${at + 1}"><instance_attributes id="status-${node}">
      ${pair(`ping-${node}`, 'xcat-ping', '10000')}${pair(`score-${node}`, 'master-drbd-xcat', '10000')}
      </instance_attributes></transient_attributes></node_state>`,
  );
  writeFileSync(
    cibFile,
    `<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1">
    <configuration><crm_config><cluster_property_set id="options">${pair('name', 'cluster-name', 'test')}</cluster_property_set></crm_config>
    <nodes>${nodes.map((node, at) => `<node id="${at + 1}" uname="${node}"/>`).join('')}</nodes>
    <resources><primitive id="lustre" class="ocf" provider="pacemaker" type="Dummy"/></resources><constraints/></configuration>
    <status>${states.join('')}</status></cib>`,
  );
  tool('cibadmin', ['--modify', '--allow-create', '--xml-pipe'], render(model, 'cib', templates));
  const home = [location('home', 'g-xcat', 'INFINITY', 'mn1'), location('home-2', 'lustre', 'INFINITY', 'mn1')];
  return settled(all(...home)(readFileSync(cibFile, 'utf8'))).replace(/<rsc_location id="home[^>]*>/g, '');
}

function pair(id: string, name: string, value: string): string {
  return `<nvpair id="${id.replace(/[^\w.-]/g, '-')}" name="${name}" value="${value}"/>`;
}

export function replace(pattern: string | RegExp, text: string): Edit {
  return (cib) => {
    const result = cib.replace(pattern, text);
    if (result === cib) throw new Error(`the CIB has no ${pattern}`);
    return result;
  };
}

export function all(...edits: Edit[]): Edit {
  return (cib) => edits.reduce((text, edit) => edit(text), cib);
}

export const constraint = (xml: string) => replace('</constraints>', `${xml}$&`);

export const location = (id: string, resource: string, score: string, node = 'mn2', more = '') =>
  constraint(`<rsc_location id="${id}" rsc="${resource}" node="${node}" score="${score}" ${more}/>`);

/** `subject` and `test` are the attributes of the constraint and of its expression. */
export const rule = (id: string, subject: string, test: string, score = '-INFINITY') =>
  constraint(
    `<rsc_location id="${id}" ${subject}><rule id="${id}-rule" score="${score}"><expression id="${id}-test" ${test}/></rule></rsc_location>`,
  );

export const onMn2 = 'attribute="#uname" operation="eq" value="mn2"';

export const colocation = (id: string, resource: string, other: string, score = 'INFINITY') =>
  constraint(`<rsc_colocation id="${id}" rsc="${resource}" with-rsc="${other}" score="${score}"/>`);

export const order = (id: string, first: string, next: string) =>
  constraint(`<rsc_order id="${id}" first="${first}" then="${next}"/>`);

/** A ban of mn2 as crm_resource writes it with a lifetime. */
export const moveUntil = (end: string) =>
  constraint(`<rsc_location id="cli-ban-g-xcat-on-mn2" rsc="g-xcat" role="Started"><rule id="cli-rule" score="-INFINITY" boolean-op="and">
    <expression id="cli-node" ${onMn2}/><date_expression id="cli-end" operation="lt" end="${end}"/></rule></rsc_location>`);

export const property = (name: string, value: string) =>
  replace(/<cluster_property_set id="options">/, `$&${pair(`option-${name}`, name, value)}`);

export const resourceDefault = (name: string, value: string) =>
  replace(
    '</configuration>',
    `<rsc_defaults><meta_attributes id="defaults">${pair(`default-${name}`, name, value)}</meta_attributes></rsc_defaults>$&`,
  );

/** A node has left the cluster without shutting down. */
export const lost = (node: string) =>
  replace(
    new RegExp(`(<node_state [^>]*uname="${node}")[^>]*>`),
    '$1 in_ccm="false" crmd="offline" join="down" expected="member">',
  );

export const attribute = (node: string, name: string, value: string) =>
  replace(`<instance_attributes id="status-${node}">`, `$&${pair(`${node}-${name}`, name, value)}`);

export const failCount = (resource: string, count: string, operation = 'start_0') =>
  attribute('mn2', `fail-count-${resource}#${operation}`, count);

/** Adds a set with one value to a resource. */
export const setting = (resource: string, name: string, value: string, set = 'meta_attributes'): Edit => {
  const id = `${resource}-own-${name}`;
  const xml = `<${set} id="${id}-set">${pair(id, name, value)}</${set}>`;
  return (cib) =>
    cib.replace(
      new RegExp(`<(primitive|group|clone)( [^>]*?\\bid="${resource}"| id="${resource}")([^>]*?)(/?)>`),
      (_, kind, a, b, isEmpty) => (isEmpty ? `<${kind}${a}${b}>${xml}</${kind}>` : `<${kind}${a}${b}>${xml}`),
    );
};

/** Only mn1 has the capacity for xcat-db. */
export const smallMn2 = all(
  replace(
    /(<node id="1" uname="mn1")\/>/,
    `$1><utilization id="room">${pair('room-1', 'cpu', '8')}</utilization></node>`,
  ),
  setting('xcat-db', 'cpu', '4', 'utilization'),
  property('placement-strategy', 'utilization'),
);

/** Changes the result of an operation on a node. */
export const result =
  (resource: string, operation: string, code: number, node = 'mn2'): Edit =>
  (cib) => {
    writeFileSync(cibFile, cib);
    const saved = '/tmp/injected.xml';
    tool('crm_simulate', [
      '--xml-file',
      cibFile,
      `--op-inject=${resource}_${operation}@${node}=${code}`,
      '--save-input',
      saved,
    ]);
    return readFileSync(saved, 'utf8');
  };
