import { execFileSync } from 'node:child_process';
import { outputFileSync } from 'fs-extra';
import { type Test, test } from 'tap';
import { upgradeChecks } from '../../../lib/inspection/rules/upgrades';
import { Deadline } from '../../../lib/ocf/deadline';
import { goodFacts } from '../commands/check/samples';
import { remedyLines } from '../printed';

const units = ['corosync', 'pacemaker', 'postgresql@16-main'];
const hook = (options: string) => `DPkg::Post-Invoke:: "/usr/lib/needrestart/apt-pinvoke${options} || true";\n`;
const [ofDebian, ofUbuntu] = [hook(''), hook(' -m u')];

/** A host whose apt has this configuration. Perl is the real one. */
function host(t: Test, aptConfiguration: string, settings = '') {
  const top = t.testdir({ 'conf.d': {} });
  const main = `$nrconf{override_rc} = { qr(^dbus) => 0 };\n${settings}\neval \`cat $_\` for glob '${top}/conf.d/*.conf';\n`;
  outputFileSync(`${top}/needrestart.conf`, main);
  const programs = require('../../../lib/host/programs/run');
  const relocated = (text: string) => text.replaceAll('/etc/needrestart', top);
  const { autoRestartedUnits } = t.mockRequire('../../../lib/host/needrestart', {
    '../../../lib/host/programs/run': {
      isInstalled: () => true,
      runForOutput: async () => aptConfiguration,
      runOk: (program, args, options) => programs.runOk(program, args.map(relocated), options),
    },
  });
  return { restarted: () => autoRestartedUnits(units, Deadline.in(120_000)), relocated };
}

for (const [situation, aptConfiguration, settings, expected] of [
  ["Ubuntu's defaults", ofUbuntu, '', units],
  ["Debian's defaults", ofDebian, '', []],
  ['automatic restarts on Debian', ofDebian, "$nrconf{restart} = 'a';", units],
  ['no hook in apt', '', "$nrconf{restart} = 'a';", []],
  ['restarts that are only listed', ofUbuntu, "$nrconf{restart} = 'l';", []],
  ['a setting that is commented out', ofUbuntu, "#$nrconf{restart} = 'l';", units],
  ['an exemption', ofUbuntu, '$nrconf{override_rc}{qr(^(coro|postgresql@))} = 0;', ['pacemaker']],
  ['a blacklist', ofUbuntu, '$nrconf{blacklist_rc} = [qr(^pacemaker\\.service$), qr(sql)];', ['corosync']],
  ['only chosen restarts', ofUbuntu, '$nrconf{defno} = 1; $nrconf{override_rc}{qr(^pace)} = 1;', ['pacemaker']],
] as const) {
  test(`with ${situation}, needrestart restarts ${expected.join(', ') || 'nothing'}`, async (t) => {
    t.strictSame(await host(t, aptConfiguration, settings).restarted(), expected);
  });
}

test('a configuration with an error gives no answer', async (t) => {
  await t.rejects(host(t, ofUbuntu, '$nrconf{restart = 1;').restarted(), { id: 'command-failed' });
});

test('the command that check prints exempts the units from needrestart, also when it is run twice', async (t) => {
  const { restarted, relocated } = host(t, ofUbuntu);
  const { judge } = upgradeChecks.find(({ id }) => id === 'upgrade-unattended');
  const { remedy } = judge(await goodFacts({ autoRestarted: { known: await restarted() } }));
  const [, command] = remedyLines(remedy);
  for (const run of ['first', 'second']) {
    execFileSync('sh', ['-c', relocated(command)]);
    t.strictSame(await restarted(), [], `after the ${run} run`);
  }
});
