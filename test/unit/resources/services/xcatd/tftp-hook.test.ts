import { spawnSync } from 'node:child_process';
import { chmodSync } from 'node:fs';
import { type Test, test } from 'tap';
import { flushHookText } from '../../../../../lib/resources/services/xcatd/flush-hook';

const plugin =
  'package xCAT_plugin::AAsn; sub stop_TFTP { print "stopped " } sub init { &stop_TFTP(); print "started" } 1;';

/** What a minimal imitation of xcatd prints while it scans its plugins, or runs `main`. `systemctl is-active` exits with `unitState`. */
function xcatd(t: Test, unitState: number, text = plugin, main = "scan_plugins('pipe')") {
  const root = t.testdir({
    'xcatha.pm': flushHookText({ flush: ['true'], updateHosts: ['true'] }),
    systemctl: `#!/bin/sh\n[ "$*" = 'is-active --quiet xcatha-tftp' ] && exit ${unitState}\n`,
    lib: { perl: { xCAT_plugin: { 'AAsn.pm': text } } },
  });
  chmodSync(`${root}/systemctl`, 0o755);
  const program = `BEGIN { $::XCATROOT = shift; require "$::XCATROOT/xcatha.pm" }
    sub scan_plugins { eval { require "$::XCATROOT/lib/perl/xCAT_plugin/AAsn.pm" } ? xCAT_plugin::AAsn::init() : print "skipped"; print " @_" }
    ${main};`;
  const env = { PATH: `${root}:${process.env.PATH}` };
  const { stdout, stderr } = spawnSync('perl', ['-e', program, root], { env, encoding: 'utf8' });
  return stdout + stderr;
}

test('xcatd does not wait for other TFTP servers while xcatha-tftp runs', async (t) => {
  t.equal(xcatd(t, 0), 'started pipe');
});

test('xcatd stops other TFTP servers as usual if xcatha-tftp does not run', async (t) => {
  t.equal(xcatd(t, 3), 'stopped started pipe');
});

test('when xcatd exits, it stops TFTP servers only if xcatha-tftp does not run', async (t) => {
  const exit = 'stop_tftp_service(); print "exited"; sub stop_tftp_service { print "stopped " }';
  t.equal(xcatd(t, 0, plugin, exit), 'exited');
  t.equal(xcatd(t, 3, plugin, exit), 'stopped exited');
});

test('a plugin without that function is left alone', async (t) => {
  t.equal(xcatd(t, 0, 'package xCAT_plugin::AAsn; sub init { print "started" } 1;'), 'started pipe');
});

test('the hook skips a plugin that fails to load', async (t) => {
  t.equal(xcatd(t, 0, 'die'), 'skipped pipe');
});
