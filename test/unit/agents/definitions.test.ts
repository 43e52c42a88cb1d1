import { test } from 'tap';
import { definition as database } from '../../../agents/xcat-db';
import { definition as services } from '../../../agents/xcat-services';
import { definition as sharedData } from '../../../agents/xcat-shareddata';
import { definition as vip } from '../../../agents/xcat-vip';
import type { AgentDefinition } from '../../../lib/ocf/agent';
import { parameterProblem } from '../../../lib/ocf/parameters';

const definitions: readonly AgentDefinition[] = [vip, sharedData, database, services];

for (const { name, parameters, actions, longdesc, shortdesc } of definitions) {
  test(`${name}: every parameter is described, and its default satisfies its own rules`, async (t) => {
    t.ok(longdesc.length > shortdesc.length);
    for (const [parameter, row] of Object.entries(parameters)) {
      t.match(parameter, /^[a-z][a-z_]*$/);
      t.notMatch(parameter, /^(passw|user)/, 'crm and pcs treat such names as secrets');
      t.match(row.shortdesc, /^[^A-Z\n.][^\n]*[^.]$/, `${parameter}: a phrase on one line`);
      t.match(row.longdesc, /^[\s\S]+\.$/, `${parameter}: whole sentences`);
      if (row.default !== undefined) t.equal(parameterProblem(row, row.default), undefined, parameter);
      t.notOk(row.required && row.default !== undefined, `${parameter}: a required parameter has no default`);
      for (const value of row.oneOf ?? []) t.match(row.longdesc, value, `${parameter}: the text explains ${value}`);
    }
  });

  test(`${name}: declares the OCF actions, each with a timeout`, async (t) => {
    t.strictSame(
      [...new Set(actions.map((action) => action.name))],
      ['start', 'stop', 'monitor', 'reload-agent', 'meta-data', 'validate-all'],
    );
    for (const action of actions) t.ok(action.timeout >= 5 && Number.isInteger(action.timeout), action.name);
    const monitors = actions.filter((action) => action.name === 'monitor');
    t.strictSame(
      monitors.map((monitor) => monitor.depth),
      [0, 10],
    );
    const intervals = monitors.map((monitor) => monitor.interval);
    t.equal(new Set(intervals).size, 2, 'the cluster tells monitors apart by their interval alone');
  });
}

test('the resource type is the name of the file', async (t) => {
  t.strictSame(
    definitions.map(({ name }) => name),
    ['xcat-vip', 'xcat-shareddata', 'xcat-db', 'xcat-services'],
  );
});
