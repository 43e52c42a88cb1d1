import { chmodSync } from 'node:fs';
import { type Test, test } from 'tap';
import { Deadline } from '../../../lib/ocf/deadline';
import { publishRecord } from '../../../lib/pacemaker/attribute-records';
import { type Attribute, nodeAttributes } from '../../../lib/pacemaker/node-attributes';
import { readinessFactQueries } from '../../../lib/readiness/facts';
import { readVerdicts } from '../../../lib/readiness/messages';
import { type Requirements, readRequirements } from '../../../lib/readiness/requirements';
import { machine } from '../agents/machine';
import { attributeStore, minute } from './comparison/hosts';

// In a cluster without a key, every member of haclient can publish a record.

/** Returns a function that publishes a record as mn2, and returns a deadline for reading it. */
function publisher(t: Test, attribute: Attribute): (record: object) => Promise<Deadline> {
  machine(t, { programs: { attrd_updater: attributeStore().on('mn2') } });
  return (record) => publishRecord(attribute, record, minute()).then(minute);
}

const service = {
  ...{ name: 'postgresql', units: ['postgresql@15-main'], programs: ['/usr/bin/postgres'], users: [], groups: [] },
  sockets: [{ protocol: 'tcp', port: 5432, address: '*' }],
} as const;
const needs: Requirements = {
  services: [service],
  modules: ['xCAT::Table'],
  locales: ['en_US.UTF-8'],
};

test('published requirements are ignored if they give a path or an option as a module, locale, unit or program', async (t) => {
  const publish = publisher(t, nodeAttributes.testNeeds);
  t.strictSame(await readRequirements('mn2', await publish(needs)), needs);
  for (const change of [
    { modules: ['/tmp/code'] },
    { modules: ['..::..::tmp::code'] },
    { locales: ['/tmp/locale'] },
    { services: [{ ...service, units: ['--host=other'] }] },
    { services: [{ ...service, programs: ['--help'] }] },
  ])
    t.equal(await readRequirements('mn2', await publish({ ...needs, ...change })), undefined, JSON.stringify(change));
});

test('ldd is not run on a program that another user could have placed', async (t) => {
  const node = machine(t, { files: { '/tmp/program': '' }, programs: { ldd: () => '' } });
  chmodSync('/tmp', 0o1777);
  chmodSync('/tmp/program', 0o755);
  const named = { ...needs, services: [{ ...service, units: [], programs: ['/tmp/program'] }] };
  const exchanged = { activeNode: 'mn2', needs: named, blocked: [], clockAhead: 0 };
  await readinessFactQueries(
    async () => exchanged,
    undefined as never,
    undefined as never,
    Deadline.in(60_000),
  ).programFaults();
  t.strictSame(node.changes(), ['ldd /bin/true']);
});

test('published readiness results with an invalid field are ignored', async (t) => {
  const publish = publisher(t, nodeAttributes.testVerdict);
  const verdict = {
    boot: 'b',
    uptime: 1,
    at: 1,
    isCompared: true,
    stateIds: [],
    reasons: [],
    remarks: [],
    blocked: [],
  };
  t.equal((await readVerdicts(await publish(verdict))).size, 1);
  t.equal((await readVerdicts(await publish({ ...verdict, reasons: [null] }))).size, 0);
});
