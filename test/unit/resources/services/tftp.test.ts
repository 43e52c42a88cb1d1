import { readFileSync } from 'node:fs';
import os from 'node:os';
import { test } from 'tap';
import { Deadline } from '../../../../lib/ocf/deadline';
import { tftp } from '../../../../lib/resources/services/tftp';
import { unknownSite } from '../../../../lib/xcat/client';
import { machine } from '../../agents/machine';

test('a server is started on ::1 only if the host has another IPv6 address', async (t) => {
  machine(t, {});
  const served = async (...addresses: string[]) => {
    const all = addresses.map((address) => ({ address, family: address.includes(':') ? 'IPv6' : 'IPv4' }));
    Object.assign(os, { networkInterfaces: () => ({ all }) });
    await tftp.prepare?.(unknownSite, Deadline.in(10_000));
    return readFileSync('/run/xcatha-tftp/addresses', 'utf8').match(/\S+(?=:69)/g);
  };
  t.strictSame(await served('::1', '10.0.0.1'), ['10.0.0.1']);
  t.strictSame(await served('::1', '10.0.0.1', 'fe80::1'), ['[::1]', '10.0.0.1']);
});
