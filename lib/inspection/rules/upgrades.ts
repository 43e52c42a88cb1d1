import { distinct, type Finding, listText, mergeFindings, ok, warning } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import { type Check, check } from '../check';
import { NotApplicable, valueOrSkip } from '../fact';
import { settingsOrSkip, skipIfPassive } from '../preconditions';

/** What an upgrade of xCAT or of the database server leaves to do. */
export const upgradeChecks: readonly Check[] = [
  check('upgrade-files', "the files in /install and /tftpboot are not older than xCAT's packages", (facts) => {
    skipIfPassive(facts);
    const { isDue, problem } = valueOrSkip(facts.packagedFiles);
    if (!isDue) return ok('they are current, or were edited later');
    if (problem) return problem;
    throw new NotApplicable('this node is still bringing them up to date');
  }),
  check('upgrade-database', "MariaDB's system tables have the version of the server", (facts) => {
    if (settingsOrSkip(facts).database !== 'mariadb') throw new NotApplicable('the database is not MariaDB');
    skipIfPassive(facts);
    const pending = valueOrSkip(facts.mariadbUpgrade);
    if (!pending) return ok('mariadb-upgrade is not needed');
    return warning(
      `the server is MariaDB ${pending.server}, and its data is still that of ${pending.data}`,
      remedy`install ${pending.server} on the other node too, then run on this node: ${{ command: pending.command }}`,
    );
  }),
  check('upgrade-unattended', 'unattended upgrades exclude the cluster and the database server', (facts) => {
    const packages = valueOrSkip(facts.unattended);
    const units = valueOrSkip(facts.autoRestarted);
    if (packages.length + units.length === 0) return ok('unattended-upgrades is off, or excludes them');
    return mergeFindings(
      packages.length > 0 && autoUpgradeFinding(packages),
      units.length > 0 && autoRestartFinding(units),
    );
  }),
];

function autoUpgradeFinding(packages: readonly string[]): Finding {
  const entry = 'Unattended-Upgrade::Package-Blacklist { "%s"; };';
  const command = `printf '${entry}\\n' ${packages.join(' ')} >> /etc/apt/apt.conf.d/51xcatha`;
  return ok(
    `unattended-upgrades may upgrade and restart ${listText(packages)}`,
    remedy`recommended on both nodes: ${{ command }}`,
  );
}

function autoRestartFinding(units: readonly string[]): Finding {
  // Without the instance, the entry also covers the next version of PostgreSQL.
  const prefixes = distinct(units.map((unit) => unit.replace(/@.*/, '')));
  const entry = '$nrconf{override_rc}{qr(^%s)} = 0;';
  const command = `printf '${entry}\\n' ${prefixes.join(' ')} >> /etc/needrestart/conf.d/xcatha.conf`;
  return ok(
    `needrestart may restart ${listText(prefixes)} after an upgrade of a library`,
    remedy`recommended on both nodes: ${{ command }}`,
  );
}
