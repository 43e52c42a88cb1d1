import { test } from 'tap';
import { changedStatements } from '../../../../lib/host/files/changed-statements';

const changed = (text: string) =>
  changedStatements(text.replaceAll('@', '10.0.0.1'), text.replaceAll('@', '10.0.0.100'));

test('the statements of ISC dhcpd are named by their keyword or option, and counted', async (t) => {
  const conf = `option wpad "http://@/a;b"; # note;
subnet 10.0.0.0 netmask 255.0.0.0 { next-server @; option ntp-servers @, @; option routers 10.0.0.9; }
host a { supersede server.next-server = @; }`;
  t.equal(changed(conf), 'wpad, next-server (2), ntp-servers');
});

test('an address in a list of named counts for the list', async (t) => {
  t.equal(changed('options { listen-on port 53 { 127.0.0.1; @; }; notify-source @; };'), 'listen-on, notify-source');
});

test('Kea and goconserver have keys, and options by name or code', async (t) => {
  const options = '{ "data": "@", "name": "routers" }, { "code": 252, "data": "http://@/" }';
  t.equal(
    changed(`{ "interfaces": [ "lo", "eth0/@" ], "next-server":"@", "option-data": [ ${options} ] }`),
    'interfaces, next-server, routers, option 252',
  );
  t.equal(changed('global:\n  port: 12430\n  host: @\n'), 'host');
});
