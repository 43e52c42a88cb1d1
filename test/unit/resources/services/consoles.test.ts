import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'tap';
import { Deadline } from '../../../../lib/ocf/deadline';
import {
  addTrustedAddresses,
  conserverFile,
  remakeConserverEntries,
} from '../../../../lib/resources/services/consoles';
import { conserverSettings } from '../../../../lib/resources/services/data/console-conf';
import { replaceHostsInText } from '../../../../lib/resources/services/data/settings';
import { machine } from '../../agents/machine';

const file = (access: string) => `access * {\n${access}}\ndefault * {\n  master localhost;\n}\n`;

test('conserver trusts the addresses of each node that has been active', async (t) => {
  const made = '  trusted 127.0.0.1;\n  trusted 10.0.0.100;\n  trusted 10.0.0.21,mn1;\n';
  const own = ['127.0.0.1', '10.0.0.2', '10.0.0.100', '10.1.0.2'];
  const corrected = addTrustedAddresses(file(made), own);
  t.equal(corrected, file(`${made}  trusted 10.0.0.2,10.1.0.2;\n`));
  t.equal(addTrustedAddresses(corrected, own), corrected);
});

test('an access block that xCAT has not written is left alone', async (t) => {
  const own = file('  allowed 127.0.0.1;\n');
  t.equal(addTrustedAddresses(own, ['10.0.0.2']), own);
});

test('a former address and name are replaced in access lists and as master, and nowhere else', async (t) => {
  const former = new Map(['10.0.0.10', 'xcatmn'].map((host) => [host, '10.0.0.11']));
  const text = (ip: string, name: string) =>
    `${file(`  trusted ${ip};\n  # trusted xcatmn;\n  trusted 10.0.0.100,xcatmn-bmc,${name}; allowed mn1 ${ip};\n`)}` +
    `console xcatmn { master ${name}; host 10.0.0.10; exec ssh master xcatmn; }\n`;
  t.equal(replaceHostsInText(text('10.0.0.10', 'XCATmn'), former, conserverSettings), text('10.0.0.11', '10.0.0.11'));
});

test("remaking conserver's entries keeps the site's trusted hosts", async (t) => {
  const trusted = file('  trusted 127.0.0.1;\n  trusted desk;\n');
  const entry = 'console cn1 {\n}\n';
  const makeconservercf = () => void writeFileSync(conserverFile, file('  trusted 127.0.0.1;\n') + entry);
  machine(t, { files: { [conserverFile]: trusted }, programs: { makeconservercf } });
  await remakeConserverEntries(Deadline.in(60_000));
  t.equal(readFileSync(conserverFile, 'utf8'), trusted + entry);
});
