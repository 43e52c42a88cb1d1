import type { Test } from 'tap';
import type { LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';
import { getLease } from '../clients/dhcp-client';
import type { Site } from '../support/site';
import { image } from './diskless-image';
import { addRecord, machines, operator, ownFiles } from './hand-edited';

// A survey of a production site's services and data, as its users see them. It does not depend on xcatha.

/** The lines of each answer, by question. */
export type Survey = Readonly<Record<string, readonly string[]>>;

const tables = ['hosts', 'mac', 'osimage', 'linuximage', 'prescripts', 'postscripts', 'servicenode'];
const urls = ['install/postscripts/mount-home', 'install/lists/common.pkglist'];

/** Asks the management node, which is `node` and has `address`. In the answers, that address reads SERVER. */
export async function survey(site: Site, node: LabNode, address: string): Promise<Survey> {
  const { outside, domain } = site.lab;
  const ask = async (where: LabNode, script: string) => {
    const words = ['bash', '-c', `exec 2>&1; . /etc/profile.d/xcat.sh; ${script}`];
    const { code, stdout } = await where.exec(words, { timeoutMs: 300_000 });
    return `${stdout}exit code ${code}`;
  };
  const names = ['cn5', 'cn6', 'gateway5', 'cn5-bmc', 'license'].map((name) => `${name}.${domain}`);
  const questions = [...names, 'www.lab.test', 'www.annex.test', '-x 10.88.0.15'].join(' ');
  const paths = Object.keys(ownFiles(site)).join(' ');
  const answers = {
    dns: await ask(outside, `dig @${address} +noall +answer ${questions}`),
    secondary: await secondaryLearns(site, node, address),
    dhcp: await leases(site),
    http: await ask(outside, `curl --silent --fail ${urls.map((path) => `http://${address}/${path}`).join(' ')}`),
    tables: await ask(node, `for table in ${tables.join(' ')}; do tabdump $table | sort; done`),
    names: await ask(node, "grep -E 'cn[56]|switch1' /etc/hosts | sort"),
    files: await ask(node, `stat -c '%a %n' ${paths}; sha256sum ${paths}`),
    consoles: await ask(node, "grep '^console ' /etc/conserver.cf | sort"),
    // The line about the prescript, and each warning, begins with the host's name.
    nodeset: await ask(
      node,
      `set -o pipefail; nodeset cn5 osimage=${image.name} 2>&1 | sed 's/.*: Running/Running/; s/^Warning: [^ ]*:/Warning:/'`,
    ),
    operator: await ask(node, `runuser -u ${operator} -- env HOME=/home/${operator} nodels cn5`),
    cluster: await ask(node, `cibadmin --query --xpath '/cib/configuration//*[starts-with(@id, "licences")]'`),
  };
  const lines = (text: string) =>
    text.split('\n').map((line) => line.replace(/[\d.]+/g, (word) => (word === address ? 'SERVER' : word)));
  return Object.fromEntries(Object.entries(answers).map(([question, text]) => [question, lines(text)]));
}

async function leases(site: Site): Promise<string> {
  const lines: string[] = [];
  for (const [name, mac] of Object.entries(machines)) {
    const lease = await getLease(site, mac).catch(() => undefined);
    const { address, nextServer, nameServer, timeServer } = lease ?? {};
    lines.push(`${name}: ${JSON.stringify({ address, nextServer, nameServer, timeServer })}`);
  }
  return lines.join('\n');
}

let records = 0;

/** Runs a secondary of xCAT's zone outside, and adds a record. Without a NOTIFY that it accepts, it would learn that after three hours. */
export async function secondaryLearns(site: Site, node: LabNode, primary: string): Promise<string> {
  const { outside, domain } = site.lab;
  const configuration = `options { directory "/tmp"; pid-file "/tmp/named.pid"; recursion no; notify no; };
controls { };
zone "${domain}" { type secondary; primaries { ${primary}; }; };
`;
  const knows = (name: string) => {
    const ask = async () => (await outside.exec(['dig', '+short', '@127.0.0.1', name, 'A'])).stdout.startsWith('10.');
    return waitUntil(ask, 60_000, `the secondary knows ${name}`);
  };
  await outside.writeFile('/tmp/named.conf', configuration);
  await outside.run(['named', '-4', '-n', '1', '-c', '/tmp/named.conf']);
  try {
    await knows(`cn5.${domain}`);
    const name = `new${++records}.${domain}`;
    await addRecord(node, `${name}. 60 A 10.88.0.98`);
    await knows(name);
    return 'learns new records';
  } catch (error) {
    return String(error);
  } finally {
    await outside.run(['sh', '-c', 'pkill -9 -x named; while pgrep -x named; do sleep 0.1; done']);
  }
}

/** The minimum content of a survey. Without it, a comparison could pass on empty answers. */
const expected: Readonly<Record<string, RegExp>> = {
  dns: /license\S+\s+3600\s+IN\s+A\s+10\.88\.0\.71[\s\S]*10\.88\.0\.80[\s\S]*10\.88\.0\.81/,
  secondary: /^learns/,
  dhcp: /printer: .*0\.70.*0\.250"\}\ncamera: .*0\.73","nextServer":"SERVER"[\s\S]*cn6: .*0\.2\d\d"[\s\S]*laptop: .*0\.2\d\d"/,
  http: /kernel\nexit code 0/,
  tables: /compute\.pkglist[\s\S]*"drain"/,
  names: /cn5[\s\S]*switch1/,
  files: /exit code 0/,
  consoles: /cn1[\s\S]*switch1/,
  nodeset: /cn5: netboot[\s\S]*exit code 0/,
  operator: /^cn5\nexit code 0/,
  cluster: /"licences"[\s\S]*"licences-prefer"/,
};

/** The survey that later ones are compared with. */
export async function firstSurvey(t: Test, site: Site, node: LabNode, address: string): Promise<Survey> {
  const found = await survey(site, node, address);
  for (const [question, answer] of Object.entries(expected)) t.match(found[question]?.join('\n'), answer, question);
  return found;
}
