import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { callerVariable } from '../../../../../lib/host/programs/run';
import { setSelfCommand } from '../../../../../lib/host/programs/self';
import { runStateDirectory, storeState } from '../../../../../lib/host/run-state';
import {
  commandGuardFiles,
  installCommandGuard,
  outdatedGuardFiles,
  removeCommandGuard,
} from '../../../../../lib/resources/services/xcatd/command-guard';

// Perl does not see the test's private /opt and /run under those names.
const library = `${process.env.PRIVATE_ROOT}/opt/xcat/lib/perl`;
const guardModule = `${library}/xCAT_schema/xcatha_guard.pm`;
process.env.HA_RSCTMP = `${process.env.PRIVATE_ROOT}/run`;
const client = 'use xCAT::Client; xCAT::Client::submit()';
const tableProgram = `BEGIN { require '${guardModule}' } print 'ran'`;

/** Installs the guard beside a minimal client. xcatha answers with its arguments and this exit code. */
async function install(t: Test, code = 75): Promise<void> {
  for (const name of ['xCAT', 'xCAT_schema']) mkdirSync(`${library}/${name}`, { recursive: true });
  writeFileSync(
    `${library}/xCAT/Client.pm`,
    'package xCAT::Client;\nsub submit { print "ran ", __FILE__, ":", __LINE__ }\n1;\n',
  );
  writeFileSync(`${library}/xcatha`, `#!/bin/sh\nshift; echo "$*"; exit ${code}\n`, { mode: 0o755 });
  setSelfCommand([`${library}/xcatha`]);
  await installCommandGuard();
  t.teardown(() => {
    for (const path of [library, runStateDirectory()]) rmSync(path, { recursive: true, force: true });
  });
}

function perl(name: string, program: string, env = {}): string {
  const words = [`-I${library}`, '-e', `BEGIN { $0 = '/opt/xcat/bin/${name}' } ${program}`];
  const { status, stdout, stderr } = spawnSync('perl', words, {
    env: { PATH: process.env.PATH, ...env },
    encoding: 'utf8',
  });
  return `${status} ${stdout}${stderr}`.trim();
}

test('a refusal ends a client, a program that opens the tables, and xcatd', async (t) => {
  await install(t);
  t.equal(perl('nodels', client), '1 Error: xcatha: nodels was not run, because guard nodels');
  t.equal(perl('chtab', tableProgram), '1 Error: xcatha: chtab was not run, because guard chtab');
  t.match(perl('xcatd', `sub plugin_command {} ${tableProgram}`), /^1 .*because guard xcatd in-xcatd$/);
});

test('the client runs unchanged if xcatha has no objection, or does not know the question', async (t) => {
  for (const code of [0, 2]) {
    await install(t, code);
    t.equal(perl('nodels', client), `0 ran ${library}/xCAT/Client.pm:2`);
  }
});

test("xcatha's own commands and a request to another host run, but XCATHOST opens no tables", async (t) => {
  await install(t);
  t.equal(perl('chtab', tableProgram, { [callerVariable]: '1' }), '0 ran');
  const remote = { XCATHOST: 'xcatmn:3001' };
  t.match(perl('nodels', client, remote), /^0 ran/);
  t.match(perl('nodels', client, { ...remote, XCATBYPASS: '1' }), /^1 Error/);
  t.match(perl('chtab', tableProgram, remote), /^1 Error/);
});

test("xdsh, xdcp and genimage reach another host, although they load the client late, but not this host's tables", async (t) => {
  await install(t);
  const late = (work: string) =>
    `BEGIN { require '${guardModule}' } sub xCAT::Table::new { print 'opened' } require xCAT::Client; ${work}`;
  const remote = { XCATHOST: 'xcatmn:3001' };
  for (const command of ['xdsh', 'xdcp', 'genimage']) {
    const refusal = `1 Error: xcatha: ${command} was not run, because guard ${command}`;
    t.match(perl(command, late('xCAT::Client::submit()'), remote), /^0 ran/, command);
    t.equal(perl(command, late("xCAT::Table->new('site')"), remote), refusal);
    t.equal(perl(command, late('xCAT::Client::submit()')), refusal);
    t.equal(perl(command, late('xCAT::Client::submit()'), { ...remote, XCATBYPASS: '1' }), refusal);
  }
  storeState('shareddata', {});
  t.equal(perl('xdsh', late("xCAT::Table->new('site')"), remote), '0 opened', 'the active node has the right tables');
});

test("on the active node, xcatha is asked only where a service's configuration is written without xcatd", async (t) => {
  await install(t);
  storeState('shareddata', {});
  t.equal(perl('chtab', tableProgram), '0 ran');
  t.match(perl('makegocons', client), /^0 ran/);
  t.match(perl('makegocons', client, { XCATBYPASS: '1' }), /^1 Error/);
});

test('an xcatd that was started by hand asks for such requests, until the guard is removed', async (t) => {
  await install(t);
  storeState('shareddata', {});
  const xcatd = `BEGIN { require '${guardModule}' }
    sub plugin_command { print "ran $_[0]{command}[0]; " }
    sub request { plugin_command({ command => [shift] }, undef, sub { print "$_[0]{error}[0]; " }) }
    request('nodels'); request('makegocons'); unlink '${guardModule}'; request('makegocons')`;
  t.match(perl('xcatd', xcatd), /^0 ran nodels; xcatha: makegocons was not run, .*; ran makegocons;$/);
});

test('the guard is installed once, and removed whole', async (t) => {
  await install(t);
  t.strictSame(outdatedGuardFiles(), []);
  removeCommandGuard();
  t.strictSame(commandGuardFiles.filter(existsSync), []);
  t.match(perl('nodels', client), /^0 ran/);
});
