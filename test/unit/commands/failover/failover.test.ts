import { test } from 'tap';
import { conflictingOptions } from '../../../../lib/commands/failover/failover';
import { agentParameters } from '../../../../lib/commands/failover/without-pacemaker';
import { record } from '../setup/samples';

const parameters = agentParameters(record);

test("the parameters of all members are derived from a node's record", async (t) => {
  const preset = { stall_timeout: '120s' };
  t.same(parameters, {
    'xcat-vip': { cidr_netmask: '24', hostname: 'xcatmn', ip: '10.88.0.100', nic: 'eth0', ...preset },
    'xcat-shareddata': { attach: 'symlink', database: 'sqlite', directory: '/shared', ...preset },
    'xcat-db': { database: 'sqlite', ...preset },
    'xcat-network': { except: 'xcatd,consoles', ...preset },
    'xcat-services': { database: 'sqlite', except: 'network', ...preset },
  });
});

test('equivalent or omitted options do not conflict with the set-up', async (t) => {
  t.same(conflictingOptions({}, parameters), []);
  const texts = { ip: '10.88.0.100', nic: 'eth0', netmask: '255.255.255.0', directory: '/shared/', database: 'sqlite' };
  t.same(conflictingOptions(texts, parameters), []);
  t.same(conflictingOptions({ nic: 'eth5' }, { ...parameters, 'xcat-vip': { ip: '10.88.0.100' } }), []);
});

test('an option that differs from the set-up is reported once', async (t) => {
  t.same(conflictingOptions({ ip: '10.88.0.9' }, parameters), [
    '10.88.0.9 was given, but the management node has ip 10.88.0.100',
  ]);
  t.same(conflictingOptions({ database: 'postgresql' }, { 'xcat-db': {} }), [
    'postgresql was given, but the management node has database sqlite',
  ]);
});
