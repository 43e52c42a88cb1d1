import { mkdirSync, symlinkSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { type Test, test } from 'tap';
import { findActivators, readLocalUnitGraph, type UnitActivators } from '../../../../lib/host/programs/unit-activators';
import { stopUnit } from '../../../../lib/host/programs/units';
import { Deadline } from '../../../../lib/ocf/deadline';
import { machine, type Program } from '../../agents/machine';

/** The properties of units, by id, as `systemctl show` prints them. */
type Units = Readonly<Record<string, Readonly<Record<string, string>>>>;

interface Host {
  readonly units: Units;
  readonly links?: readonly string[];
  readonly masks?: readonly string[];
  readonly files?: Readonly<Record<string, string>>;
  readonly controlled?: readonly string[];
}

const active = { ActiveState: 'active' };
const bootLink = '/etc/systemd/system/default.target.wants/web.service';
const vendorLink = '/usr/lib/systemd/system/default.target.wants/web.service';
const busFile = '/usr/share/dbus-1/system-services/org.web.service';
const boots = (Wants: string): Units => ({ 'default.target': { ...active, Wants } });
const onBus = (more: string) => ({ [busFile]: `[D-BUS Service]\nName=org.web\n${more}\n` });

function show(units: Units): Program {
  const all = Object.entries({ 'web.service': {}, ...units }).map(([Id, properties]) => ({
    Id,
    Names: Id,
    LoadState: 'loaded',
    ActiveState: 'inactive',
    ...properties,
  }));
  const named = (name: string): object[] => {
    if (name === '*') return all.filter(({ ActiveState }) => ActiveState === 'active');
    const absent = { Id: name, Names: name, LoadState: 'not-found', ActiveState: 'inactive' };
    return [all.find(({ Id, Names }) => Id === name || Names.split(' ').includes(name)) ?? absent];
  };
  const text = (unit: object) => Object.entries(unit).map((pair) => `${pair.join('=')}\n`);
  return (args) =>
    args
      .slice(args.indexOf('--') + 1)
      .flatMap(named)
      .map((unit) => text(unit).join(''))
      .join('\n');
}

async function startersOfWeb(t: Test, host: Host): Promise<UnitActivators | undefined> {
  const { units, links = [], masks = [], files = {}, controlled = [] } = host;
  machine(t, { files, programs: { systemctl: show(units) } });
  for (const path of [...links, ...masks]) {
    mkdirSync(dirname(path), { recursive: true });
    symlinkSync(masks.includes(path) ? '/dev/null' : `/opt/${basename(path).replace('nick', 'web')}`, path);
  }
  return findActivators(await readLocalUnitGraph(['web', ...controlled], Deadline.in(60_000)), ['web'], controlled)[0];
}

const others: Readonly<Record<string, readonly [Host, ...string[]]>> = {
  'a timer': [
    { units: { ...boots('a.timer'), 'a.timer': { Triggers: 'web.service' } } },
    'a.timer (started by default.target)',
  ],
  'a path unit that was started by hand': [{ units: { 'a.path': { ...active, Triggers: 'web.service' } } }, 'a.path'],
  'an inactive timer': [{ units: { 'a.timer': { Triggers: 'web.service' } } }],
  "another service's timer": [
    { units: { 'a.timer': { ...active, Triggers: 'a.service' }, 'a.service': { Requires: 'web.service' } } },
    'a.service (started by a.timer)',
  ],
  'a unit with an escaped name': [
    {
      units: {
        ...boots('"a@x\\\\x2dy.service"'),
        'a@x\\x2dy.service': { Names: '"a@x\\\\x2dy.service"', BindsTo: 'web.service' },
      },
    },
    'a@x\\x2dy.service (started by default.target)',
  ],
  'a helper that runs only with it': [
    { units: { 'web.service': { ...active, Wants: 'a.service' }, 'a.service': { ...active, BindsTo: 'web.service' } } },
  ],
  'a cluster-managed unit that requires it': [
    { units: { ...boots('a.service'), 'a.service': { ...active, Wants: 'web.service' } }, controlled: ['a'] },
  ],
  'a unit of the cluster that upholds it': [
    { units: { 'a.service': { Upholds: 'web.service' } }, controlled: ['a'] },
    'a.service',
  ],
  'a socket with Accept=yes': [{ units: { 'web.socket': { ...active, Accept: 'yes' } } }, 'web.socket'],
  'the instances of such a socket': [
    { units: { 'a.socket': { ...active, Accept: 'yes' }, 'a@connection.service': { Wants: 'web.service' } } },
    'a@connection.service (started by a.socket)',
  ],
  'a unit that requires its socket': [
    { units: { 'a.service': { ...active, Wants: 'b.socket' }, 'b.socket': { Triggers: 'web.service' } } },
    'a.service',
  ],
  'its own link': [{ units: boots('web.service'), links: [bootLink] }],
  "a package's link beside its own": [
    { units: boots('web.service'), links: [bootLink, vendorLink] },
    `the link ${vendorLink}`,
  ],
  "a package's link that is masked": [{ units: boots(''), links: [vendorLink], masks: [bootLink] }],
  'a dependency beside its own link': [
    {
      units: { 'default.target': { Wants: 'web.service', FragmentPath: '/lib/default.target' } },
      links: [bootLink],
      files: { '/lib/default.target': '[Unit]\nWants=a.service \\\n web.service\n' },
    },
    'default.target',
  ],
  'D-Bus': [{ units: {}, files: onBus('SystemdService=web.service') }, `D-Bus, through ${busFile}`],
  'D-Bus without systemd': [
    { units: { 'web.service': { BusName: 'org.web' } }, files: onBus('Exec=/bin/web') },
    `D-Bus, through ${busFile}`,
  ],
  'D-Bus through an alias': [
    {
      units: { 'web.service': { Names: 'web.service dbus-org.web.service' } },
      links: ['/etc/systemd/system/dbus-org.web.service'],
      files: onBus('SystemdService=dbus-org.web.service'),
    },
  ],
};

for (const [title, [host, ...expected]] of Object.entries(others)) {
  test(`the remaining activators of a disabled service are determined: ${title}`, async (t) => {
    t.strictSame((await startersOfWeb(t, host))?.others, expected);
  });
}

test('a disabled socket that the service requires outlives it', async (t) => {
  const units = { 'web.service': { Requires: 'a.socket' }, 'a.socket': { Triggers: 'web.service' } };
  t.strictSame((await startersOfWeb(t, { units }))?.sockets, ['a.socket']);
});

test('a socket that stops with the service needs no change', async (t) => {
  const socket = { ...active, Triggers: 'web.service', PartOf: 'web.service' };
  const found = await startersOfWeb(t, { units: { 'web.service': { Wants: 'a.socket' }, 'a.socket': socket } });
  t.strictSame([found?.sockets, found?.activeTriggers], [[], ['a.socket']]);
});

test("the links to remove include aliases and its socket's, but not the link to its unit file", async (t) => {
  const removed = [bootLink, '/etc/systemd/system/nick.service', '/run/systemd/system/default.target.wants/a.socket'];
  const units = { ...boots('web.service a.socket'), 'a.socket': { Triggers: 'web.service' } };
  const found = await startersOfWeb(t, { units, links: [...removed, '/etc/systemd/system/web.service'] });
  t.strictSame([found?.links.map(({ path }) => path), found?.others], [removed, []]);
});

test('a System V script is enabled although systemd calls it generated', async (t) => {
  const units = {
    ...boots('web.service'),
    'web.service': { UnitFileState: 'generated', SourcePath: '/etc/init.d/web' },
  };
  const found = await startersOfWeb(t, {
    units,
    links: ['/run/systemd/generator.late/default.target.wants/web.service'],
  });
  t.strictSame([found?.enabled, found?.isEnabledScript, found?.others], [['web.service'], true, []]);
});

test('a stop ends the sockets of a service before the service', async (t) => {
  const systemctl: Program = ([verb]) =>
    verb === 'show' ? 'TriggeredBy=mariadb.socket mariadb-extra.socket\n' : undefined;
  const host = machine(t, { programs: { systemctl } });
  await stopUnit('mariadb', Deadline.in(60_000), 10_000);
  t.strictSame(host.changes(), ['systemctl stop mariadb.socket mariadb-extra.socket mariadb.service']);
});
