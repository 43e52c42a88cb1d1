import { resolve } from 'node:path';
import { type ConfigFiles, changedFiles, readIncludes, utf8Path } from '../../../host/files/config-files';
import { parseStatements } from '../../../host/files/config-statements';
import { replaceToken, type Token, tokenize } from '../../../host/files/config-tokens';
import type { ServerReplacements } from '../../../xcat/references/replace-servers';
import { conserverFile } from '../consoles';
import { replaceHosts, replacementAddress, type ServerSetting } from './settings';

// The configurations of conserver and goconserver.

/** Only # begins a comment, and a backslash quotes any character. */
const conserverSyntax = /#.*|("(?:[^"\\]|\\.)*"|'[^']*'|(?:[^\s;{}#"'\\]|\\.)+|\S)/g;

/** conserver's file with those that it names in `#include` lines. Throws as readConfigFiles. */
export function readConserverFiles(): ConfigFiles {
  const includesOf = (text: string) =>
    [...text.matchAll(/^[ \t]*#include[ \t]+(.*\S)/gm)].map(([, name = '']) => resolve('/', utf8Path(name)));
  const found = [...readIncludes([conserverFile], includesOf)];
  return new Map(found.flatMap(([path, text]) => (text === undefined ? [] : [[path, text]])));
}

/** conserver's files that name a former address or name of the management node, with their new texts. Throws as readConfigFiles. */
export function readdressedConserver(former: ServerReplacements): ConfigFiles {
  const files = readConserverFiles();
  return changedFiles(files, replaceHosts(files, former, conserverSettings));
}

/** A SettingsReader for the access lists, and the masters of consoles. */
export function conserverSettings(files: ConfigFiles, hosts: ServerReplacements): ServerSetting[] {
  return [...files]
    .flatMap(([path, text]) => [...parseStatements(tokenize(text, path, conserverSyntax))])
    .filter(({ keyword }) => ['trusted', 'allowed', 'master'].includes(keyword))
    .map(({ keyword, values }) => hostSetting(keyword, values, hosts));
}

/** A SettingsReader for the addresses that goconserver's YAML has under the key `host`. Names stay: they may be in a certificate. */
export function goconserverSettings(files: ConfigFiles, hosts: ServerReplacements): ServerSetting[] {
  return [...files]
    .flatMap(([path, text]) => [...tokenize(text, path, /^([ \t]*host:[ \t]+["']?[\d.]+)(?![\w-])/gm)])
    .map((token) => hostSetting('host', [token], hosts));
}

function hostSetting(name: string, values: readonly Token[], hosts: ServerReplacements): ServerSetting {
  const replaced = ({ text }: Token) => text.replace(/[^\s,"']+/g, (host) => replacementAddress(host, hosts) ?? host);
  return { name, values, edits: values.flatMap((value) => replaceToken(value, replaced(value))) };
}
