import { chmodSync } from 'node:fs';
import { deflateSync } from 'node:zlib';
import { type Test, test } from 'tap';
import { Deadline } from '../../../lib/ocf/deadline';
import { readinessFactQueries } from '../../../lib/readiness/facts';
import { readVerdicts } from '../../../lib/readiness/messages';
import { type Requirements, readRequirements } from '../../../lib/readiness/requirements';
import { machine } from '../agents/machine';

// Every member of haclient can write node attributes.

/** Returns a function that publishes a record in all of mn2's attributes and returns a deadline for reading it. */
function publisher(t: Test): (record: object) => Deadline {
  let value = '';
  machine(t, { programs: { attrd_updater: () => `name="any" host="mn2" value="${value}"` } });
  return (record) => {
    value = deflateSync(JSON.stringify(record)).toString('base64url');
    return Deadline.in(60_000);
  };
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
  const publish = publisher(t);
  t.strictSame(await readRequirements('mn2', publish(needs)), needs);
  for (const change of [
    { modules: ['/tmp/code'] },
    { modules: ['..::..::tmp::code'] },
    { locales: ['/tmp/locale'] },
    { services: [{ ...service, units: ['--host=other'] }] },
    { services: [{ ...service, programs: ['--help'] }] },
  ])
    t.equal(await readRequirements('mn2', publish({ ...needs, ...change })), undefined, JSON.stringify(change));
});

test('ldd is not run on a program that another user could have placed', async (t) => {
  const node = machine(t, { files: { '/tmp/program': '' }, programs: { ldd: () => '' } });
  chmodSync('/tmp', 0o1777);
  chmodSync('/tmp/program', 0o755);
  const named = { ...needs, services: [{ ...service, units: [], programs: ['/tmp/program'] }] };
  const exchanged = { activeNode: 'mn2', needs: named, blocked: [], clockAhead: 0 };
  await readinessFactQueries(exchanged, undefined as never, undefined as never, Deadline.in(60_000)).programFaults();
  t.strictSame(node.changes(), ['ldd /bin/true']);
});

test('published readiness results with an invalid field are ignored', async (t) => {
  const publish = publisher(t);
  const verdict = { boot: 'b', uptime: 1, at: 1, isCompared: true, demands: [], reasons: [], remarks: [], blocked: [] };
  t.equal((await readVerdicts(publish(verdict))).size, 1);
  t.equal((await readVerdicts(publish({ ...verdict, reasons: [null] }))).size, 0);
});
