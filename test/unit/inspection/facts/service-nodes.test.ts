import { test } from 'tap';
import { testServiceNodes } from '../../../../lib/commands/failover/drill/service-tests';
import { askServiceNode, locateServiceNodes } from '../../../../lib/inspection/facts/service-nodes';
import { Deadline } from '../../../../lib/ocf/deadline';
import { unknownSite } from '../../../../lib/xcat/client';
import { machine, type Program } from '../../agents/machine';

const virtual = ['10.0.0.100', '10.1.0.100'];
const sn1 = { name: 'sn1', ip: '10.0.0.3' };
const addresses: Record<string, string> = { sn1: sn1.ip, mn2: '10.0.0.2', xcatmn: '10.0.0.100' };
const getent: Program = ([, name = '']) => addresses[name];
const databaseAt = (host: string) => `<data>dbengine=Pg</data><data>dbhost=${host}</data>`;
const denial = '<error>Permission denied for request</error>';

test('the management node and its hosts are not service nodes, even if the table lists them', async (t) => {
  machine(t, {
    files: { '/etc/corosync/corosync.conf': 'nodelist {\nnode {\nname: mn2\n}\n}\n' },
    programs: { getent, tabdump: () => '#node\n"service"', nodels: () => 'mn2\nsn1\nsn2\nxcatmn' },
  });
  t.strictSame(await locateServiceNodes(virtual, Deadline.in(600_000)), [sn1, { name: 'sn2', ip: undefined }]);
});

test('a service node passes only if its xcatd uses the database at a virtual address', async (t) => {
  let reply = '';
  machine(t, { programs: { getent, openssl: (args) => (args.includes('10.0.0.3:4001') ? reply : '') } });
  const faultOf = async (text: string) => {
    reply = text;
    return (await askServiceNode(sn1, 4001, virtual)).fault;
  };
  for (const host of ['10.0.0.100', '10.1.0.100;port=5433', 'xcatmn'])
    t.equal(await faultOf(databaseAt(host)), undefined, host);
  for (const host of ['10.0.0.1', 'mn2'])
    t.match(await faultOf(databaseAt(host)), `at ${host}, which is not a virtual address`);
  t.match(await faultOf('<data>dbengine=SQLite</data>'), 'local SQLite');
  t.match(await faultOf(denial), 'without its database');
  t.equal(await faultOf(''), 'no answer');
});

test('a drill waits for a service node to reconnect, and fails if it does not', async (t) => {
  const replies = ['', denial, databaseAt('10.0.0.100')];
  machine(t, { programs: { openssl: () => replies.shift() ?? denial } });
  const prove = (nodes?: (typeof sn1)[]) =>
    testServiceNodes(nodes, { ip: '10.0.0.100', extraIps: [], site: unknownSite }, new AbortController().signal);
  t.match(await prove([sn1]), [{ service: 'sn1', result: 'passed' }]);
  t.match(await prove([sn1]), [{ service: 'sn1', result: 'failed', detail: /denies requests/ }]);
  t.match(await prove(), [{ result: 'skipped' }], 'it says so if the service nodes are unknown');
});
