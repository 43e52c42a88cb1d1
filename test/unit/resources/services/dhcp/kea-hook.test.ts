import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { setSelfCommand } from '../../../../../lib/host/programs/self';
import { installKeaHook, removeKeaHook } from '../../../../../lib/resources/services/dhcp/kea-hook';

// Perl does not see the test's private /opt under that name.
const library = `${process.env.PRIVATE_ROOT}/opt/xcat/lib/perl`;
const backend = `package xCAT::DHCP::Backend::Kea;
  sub validate_dhcp4_config { return { output => "checked $_[1]" } }
  sub live_upsert_reservations { return { output => 'sent' } }
  sub restart_services { return { output => 'reloaded' } }
  1;`;

/** Installs the hook on a host whose xCAT has no Kea yet. */
/** xcatha runs this script. Without one, it has been deleted. */
async function install(t: Test, script?: string): Promise<void> {
  mkdirSync(`${library}/xCAT`, { recursive: true });
  t.teardown(() => rmSync(library, { recursive: true, force: true }));
  if (script) writeFileSync(`${library}/xcatha`, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  setSelfCommand([`${library}/xcatha`]);
  await installKeaHook();
}

/** What makedhcp is told when it checks a file, and sends reservations for IPv4 and IPv6. */
async function makedhcp(t: Test, script?: string): Promise<string[]> {
  await install(t, script);
  writeFileSync(`${library}/xCAT/DHCP/Backend/Kea.pm`, backend);
  const program = `require xCAT::DHCP::Backend::Kea;
    my $kea = bless {}, 'xCAT::DHCP::Backend::Kea';
    print %$_, "\\n" for $kea->validate_dhcp4_config('/new'), map { $kea->live_upsert_reservations([], service => [$_]) } qw(dhcp4 dhcp6)`;
  const { stdout, stderr } = spawnSync('perl', [`-I${library}`, '-e', `$, = ' '; ${program}`], { encoding: 'utf8' });
  return `${stdout}${stderr}`.trim().split(/ ?\n/);
}

const unchanged = ['output checked /new', 'output sent', 'output sent'];

test('a file that needs no correction is checked, and its reservations are sent', async (t) => {
  t.strictSame(await makedhcp(t, 'test "$*" = "internal new-kea-file /new"'), unchanged);
});

test("after a correction, Kea reads the file instead of getting makedhcp's own reservations", async (t) => {
  t.strictSame(await makedhcp(t, 'echo corrected'), ['output checked /new', 'output reloaded', 'output sent']);
});

test('a file that cannot be corrected is not installed', async (t) => {
  const [check] = await makedhcp(t, 'echo no space; exit 1');
  t.match(check, /^error xcatha: Kea keeps its configuration, .*: no space$/);
});

test('makedhcp runs unchanged if xcatha has been deleted', async (t) => {
  t.strictSame(await makedhcp(t), unchanged);
});

test("a removal deletes the hook's directories, unless xCAT has files in them", async (t) => {
  await install(t);
  removeKeaHook();
  t.strictSame(readdirSync(`${library}/xCAT`), []);
  await makedhcp(t, 'true');
  removeKeaHook();
  t.strictSame(readdirSync(`${library}/xCAT/DHCP/Backend`), ['Kea.pm']);
});
