import { execFile } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { type Test, test } from 'tap';
import { commandLine } from '../../../../../lib/host/programs/processes';
import { storeState } from '../../../../../lib/host/run-state';
import { flushHookText } from '../../../../../lib/resources/services/xcatd/flush-hook';
import { harmlessCommand } from '../../../../../lib/resources/services/xcatd/harmless-commands';
import { endHold, renewHold } from '../../../../../lib/resources/services/xcatd/request-hold';
import { waitUntil } from '../../../../lab/processes';

// Perl does not see the test's private /run under that name.
const run = `${process.env.PRIVATE_ROOT}/run`;
process.env.HA_RSCTMP = run;
const pidFile = `${run}/udpservice.pid`;
const never = 2 ** 31;

/** Sends a minimal xcatd a request. */
function request(t: Test, command: string, user = 'root') {
  mkdirSync(run, { recursive: true });
  writeFileSync(pidFile, '');
  const text = flushHookText({ flush: ['true'], updateHosts: ['true'] });
  writeFileSync(`${run}/xcatha.pm`, text.replace('/var/run/xcat/udpservice.pid', pidFile));
  const xcatd = `BEGIN { require '${run}/xcatha.pm'; $0 = 'own title' }
    sub send_response { print @{ $_[0]{error} } }
    sub plugin_command { print "ran as $0" }
    plugin_command({ command => ['${command}'], _xcat_authname => ['${user}'] }, 'client')`;
  const ended = promisify(execFile)('perl', ['-e', xcatd]);
  t.teardown(() => ended.child.kill());
  const title = () => commandLine(Number(ended.child.pid));
  return {
    title,
    output: ended.then(({ stdout }) => stdout),
    isHeld: () => waitUntil(async () => title().includes('SSL: Instance held'), 120_000, 'the request is held'),
  };
}

test('a held request does not count as running, and runs when the hold ends', async (t) => {
  storeState('request-hold', [process.pid, never]);
  const { title, output, isHeld } = request(t, 'chdef');
  await isHeld();
  t.match(title().replace('xcatd SSL: ', ''), harmlessCommand);
  endHold();
  t.equal(await output, 'ran as own title');
});

test('a held request fails without running when xcatd stops', async (t) => {
  storeState('request-hold', [process.pid, never]);
  const { output, isHeld } = request(t, 'packimage');
  await isHeld();
  rmSync(pidFile);
  t.match(await output, /^xcatha: packimage was not run, because xcatd is stopping/);
});

test('queries and the requests of compute nodes are not held back', async (t) => {
  storeState('request-hold', [process.pid, never]);
  for (const [command, user] of [['lsxcatd'], ['tabdump'], ['nodeset', '']])
    t.equal(await request(t, command, user).output, 'ran as own title', command);
});

test('a hold ends with its process, and if it is not renewed', async (t) => {
  storeState('request-hold', [2 ** 22 + 1, never]);
  t.equal(await request(t, 'chdef').output, 'ran as own title');
  renewHold();
  t.equal(await request(t, 'chdef').output, 'ran as own title');
});
