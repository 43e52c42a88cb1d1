import { readFileSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import { test } from 'tap';
import { hasEnded } from '../../../../lib/host/programs/processes';
import { unitProcesses } from '../../../../lib/host/programs/unit-processes';
import { Deadline } from '../../../../lib/ocf/deadline';
import { watchedServices } from '../../../../lib/resources/services/monitor/processes';
import type { StartedState } from '../../../../lib/resources/services/started-services';
import { hasXcatdOtherOptions, tftp } from '../../../../lib/resources/services/tftp';
import { xcatdProblem, xcatdPsTitles } from '../../../../lib/resources/services/xcatd/service';
import { unknownSite } from '../../../../lib/xcat/client';
import { machine } from '../../agents/machine';
import { moveToContainer } from '../../agents/processes';
import { inAction } from '../../in-action';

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

for (const [holder, unit, program, refusal] of [
  ["the distribution's in.tftpd", 'tftpd-hpa', 'in.tftpd', undefined],
  ["xcatd's in.tftpd", 'xcatd', 'in.tftpd', /^xcatd already runs/],
  ["a container's in.tftpd", 'container', 'in.tftpd', /held by process \d+ \(in\.tftpd\)/],
  ['another program', 'dnsmasq', 'dnsmasq', /held by process \d+ \(dnsmasq\)/],
] as const) {
  test(`${holder} on the TFTP port is ${refusal ? 'left running' : 'killed'}`, async (t) => {
    const { systemd } = machine(t, { units: { [unit]: { processes: [program], ports: [69] } } });
    systemd.systemctl(['start', unit], '');
    const [pid] = unitProcesses(unit);
    writeFileSync(`/proc/${pid}/comm`, program);
    writeFileSync('/proc/net/udp', 'header\n0: 0:45 0:0 07 0:0 0:0 0 0 0 69');
    if (unit === 'container') moveToContainer(pid);
    const reason = await inAction('start', async () => tftp.prepare?.(unknownSite, Deadline.in(10_000)));
    t.match(reason ?? 'started', refusal ?? /^started$/);
    t.equal(hasEnded(pid), !refusal);
  });
}

test('a server that runs with other options than those of the site table is reported', async (t) => {
  machine(t, {});
  const problemWith = (settings: object) => tftp.ask?.({ ...unknownSite, ...settings }, Deadline.in(10_000));
  await tftp.prepare?.({ ...unknownSite, tftpDirectory: '/tftpbot' }, Deadline.in(10_000));
  writeFileSync('/etc/tftpmapfile4xcat.conf', '');
  t.equal(await problemWith({ tftpDirectory: '/tftpbot' }), undefined, 'a new map file is no change of the site');
  t.match(await problemWith({}), { id: 'site-changed', message: /^site\.tftpdir is \/tftpboot, but tftp/ });
  t.match(await problemWith({ tftpFlags: '-s /srv' }), { id: 'site-changed', message: /^site\.tftpflags is -s/ });
});

const usualOptions = (directory: string) => `-v -l -s ${directory} -m /etc/tftpmapfile4xcat.conf`;

for (const [inUse, settings, isOther] of [
  [usualOptions('/tftpbot'), {}, true],
  [usualOptions('/tftpbot'), { tftpFlags: '-l -s /srv' }, true],
  [usualOptions('/tftpbot'), { tftpDirectory: '/tftpbot' }, false],
  [`-4 ${usualOptions('/tftpboot/')}`, { tftpDirectory: '/tftpboot' }, false],
  ['--daemon --user nobody --group nogroup /tftpboot', {}, false],
  ['-l -s /srv --user=tftp', { tftpFlags: '-l  -s "/srv" --user="tftp"' }, false],
  ['-v -l -s /tftpboot --address 127.0.0.1:69', {}, true],
  ['-l -c -s /srv', { tftpFlags: '-l -s /srv' }, true],
] as const) {
  test(`xcatd's own server with ${inUse} ${isOther ? 'differs from' : 'follows'} ${JSON.stringify(settings)}`, async (t) => {
    const { systemd } = machine(t, { units: { xcatd: { processes: [`in.tftpd ${inUse}`], ports: [69] } } });
    const site = { ...unknownSite, ...settings };
    t.equal(hasXcatdOtherOptions(site), false, 'it does not run');
    systemd.systemctl(['start', 'xcatd'], '');
    writeFileSync('/proc/net/udp', 'header\n0: 0:45 0:0 07 0:0 0:0 0 0 0 69');
    t.equal(hasXcatdOtherOptions(site), isOther);
  });
}

test("xcatd has lost its own server only if xcatha's has not got the port instead", async (t) => {
  const server = { processes: ['in.tftpd'], ports: [69] };
  const units = { xcatd: { processes: xcatdPsTitles, ports: [3001, 3002] }, 'xcatha-tftp': server, other: server };
  const { systemd } = machine(t, { units });
  const problemAfterStart = (unit: string) => {
    systemd.systemctl(['start', unit], '');
    writeFileSync('/proc/net/udp', 'header\n0: 0:45 0:0 07 0:0 0:0 0 0 0 69');
    return xcatdProblem(unknownSite, true)?.id;
  };
  t.equal(problemAfterStart('xcatd'), 'xcatd-tftp');
  t.equal(problemAfterStart('other'), 'xcatd-tftp');
  t.equal(problemAfterStart('xcatha-tftp'), undefined);
});

for (const [unit, watched] of [
  ['xcatd', []],
  ['tftpd-hpa', ['tftp']],
] as const) {
  test(`a stopped server is ${watched.length > 0 ? 'a' : 'no'} fault while ${unit} has its port`, async (t) => {
    const { systemd } = machine(t, { units: { [unit]: { processes: ['in.tftpd'], ports: [69] } } });
    systemd.systemctl(['start', unit], '');
    writeFileSync('/proc/net/udp', 'header\n0: 0:45 0:0 07 0:0 0:0 0 0 0 69');
    const state = {
      services: [{ name: 'tftp', units: ['xcatha-tftp'] }],
      site: unknownSite,
    } as unknown as StartedState;
    const names = () => watchedServices(state).map(({ name }) => name);
    t.strictSame(names(), watched);
    systemd.end(unit);
    t.strictSame(names(), ['tftp']);
  });
}
