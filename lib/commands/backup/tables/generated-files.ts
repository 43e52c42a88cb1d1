import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { shortListText } from '../../../findings/finding';
import { commandAfterBackup, isActiveCondition, onlyIf, type Remedy, remedy } from '../../../findings/remedy';
import { readLocalFile } from '../../../host/files/local-file';
import { isBelow } from '../../../host/files/paths';
import { shellWord } from '../../../host/programs/shell-word';
import { tryCall } from '../../../ocf/failure';
import type { SavedTables } from '../../../resources/database/tables/table-store';
import { iscConfPaths } from '../../../resources/services/dhcp/dhcpd';
import { namedConfPaths } from '../../../resources/services/dns/main-files';
import { configurationDirectory } from '../../../xcat/layout';
import { enabledRows, siteValues, type TableRows } from '../../../xcat/references/rows';
import { type BackupIndex, hasOnlyTables } from '../format';
import type { Difference } from './difference';
import { readRows } from './rows';

// xCAT copies some rows into files, and a restore of the tables leaves those files as they are.

/** What this needs to know of a restore. */
export interface FileContext {
  readonly path: string;
  readonly backup: BackupIndex;
  readonly difference: Difference;
  /** The rows that files have to match afterwards. */
  readonly fileSettings: TableRows;
}

/** A service whose configuration xCAT generates. */
interface Generated {
  readonly service: string;
  readonly files: readonly string[];
  /** Makes the configuration anew, and `overwritten` are the paths that it replaces. */
  readonly command: string;
  readonly overwritten: readonly string[];
  /** The settings that go into the files, other than the key. */
  readonly settings: RegExp;
}

/** DNS comes first, because Kea gets its key from a file that makedns writes. */
function generatedConfigurations(tables: TableRows): Generated[] {
  const { bindconf, binddir, bindzones } = siteValues(tables);
  const dnsFiles = namedConfPaths({ bindConfig: bindconf || undefined });
  return [
    {
      service: 'DNS',
      files: dnsFiles,
      command: 'makedns -n',
      overwritten: [...dnsFiles, '/var/named', '/var/lib/bind', binddir ?? '', bindzones ?? ''],
      settings: /^networks$|^site\.(domain|forwarders|nameservers|dns\w+|bind\w+|emptyzonesenable|namedincludes)$/,
    },
    {
      service: 'DHCP',
      files: [...iscConfPaths, '/etc/kea/kea-dhcp4.conf', '/etc/kea/kea-dhcp-ddns.conf'],
      command: 'makedhcp -n && makedhcp -a',
      overwritten: ['/etc/dhcp', '/etc/dhcpd.conf', '/etc/kea'],
      settings: /^networks$|^site\.(domain|(name|ntp|log)servers|dhcp(interfaces|lease)|dnshandler|httpport|timezone)$/,
    },
  ];
}

/** The key with which makedns and makedhcp update the running servers. */
const keySettings = /^passwd\.omapi\/|^site\.dhcpomapi/;

/** The settings that a restore changes, as `TABLE` or `TABLE.KEY`. */
export function changedSettings({ tables }: Difference): string[] {
  return tables.flatMap(({ name, keys }) => {
    if (['networks', 'zone'].includes(name)) return name;
    return ['site', 'passwd'].includes(name)
      ? Object.values(keys).flatMap((list) => list.map((key) => `${name}.${key}`))
      : [];
  });
}

export async function readFileSettings(tables: SavedTables): Promise<TableRows> {
  return {
    site: await readRows(tables, 'site'),
    passwd: await readRows(tables, 'passwd', ({ key }) => key === 'omapi'),
    zone: await readRows(tables, 'zone'),
  };
}

/** What to run so that the files match the `changed` settings again. */
export function fileAdvice(changed: readonly string[], plan: FileContext): Remedy {
  return [
    generatedConfigurations(plan.fileSettings).map((one) => regenerationAdvice(one, changed, plan)),
    changed.includes('zone') ? zoneAdvice(plan) : '',
  ];
}

/** Making a configuration anew discards the site's edits, so this is advised only if the files give a reason. */
function regenerationAdvice(generated: Generated, changed: readonly string[], plan: FileContext): Remedy {
  const { service, command, overwritten, settings } = generated;
  const files = generated.files.filter((file) => existsSync(file));
  if (files.length === 0) return '';
  const paths = [...new Set(overwritten)].filter((path) => existsSync(path)).map(shellWord);
  const steps = remedy`save its configuration in /root and make it anew, without what was added by hand: ${commandAfterBackup(paths.join(' '), command)}`;

  if (hasOtherKey(generated, changed, plan.fileSettings))
    return remedy`${service} has another omapi key than the restored tables, so xCAT cannot update it; ${steps}`;
  const used = changed.filter((setting) => settings.test(setting));
  const isNewer = (file: string): boolean =>
    (tryCall(() => statSync(file).mtimeMs) ?? 0) > Date.parse(plan.backup.created);
  if (used.length === 0 || !files.some(isNewer)) return '';
  return remedy`the configuration of ${service} was written after the backup; only if it has the replaced values of ${shortListText(used)}, ${steps}`;
}

/** For the plan. It has no command, because that would do harm before the restore. */
export function keyChangeLines({ difference, fileSettings }: FileContext): string[] {
  return generatedConfigurations(fileSettings)
    .filter((generated) => hasOtherKey(generated, changedSettings(difference), fileSettings))
    .map(({ service }) => `${service} has another omapi key, so its configuration has to be made anew afterwards`);
}

function hasOtherKey({ files }: Generated, changed: readonly string[], tables: TableRows): boolean {
  if (!changed.some((setting) => keySettings.test(setting))) return false;
  const text = files.map((file) => tryCall(() => readLocalFile(file, 'latin1')) ?? '').join('\n');
  if (!/\bsecret\b/.test(text)) return false;
  const { dhcpomapikeyname, dhcpomapialgorithm = '' } = siteValues(tables);
  const name = dhcpomapikeyname || 'xcat_key';
  const secret = enabledRows(tables, 'passwd').find(({ username }) => username === name)?.password;
  const hasKey = secret && text.includes(secret) && text.includes(name);
  return !hasKey || !text.toLowerCase().includes(dhcpomapialgorithm.toLowerCase());
}

/** rmzone deletes the ssh keys of a zone together with its row. */
function zoneAdvice({ fileSettings, path, backup }: FileContext): Remedy {
  const missing = enabledRows(fileSettings, 'zone').flatMap(({ sshkeydir }) =>
    sshkeydir && !existsSync(sshkeydir) ? sshkeydir : [],
  );
  return missing.map((directory) => {
    const evidence = `the ssh keys of a zone are missing from ${directory}`;
    if (hasOnlyTables(backup) || !isBelow(directory, [configurationDirectory])) return `${evidence}: put them back`;
    const archive = shellWord(join(path, 'xcat.tar'));
    const command = `tar -xf ${archive} --skip-old-files -C ${configurationDirectory} --strip-components=3 ${shellWord(`.${directory}`)}`;
    return remedy`${evidence}; if the backup has them, run ${onlyIf(isActiveCondition, command, 'this is for the active node')}`;
  });
}
