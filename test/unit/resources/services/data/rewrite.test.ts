import { spawnSync } from 'node:child_process';
import fc from 'fast-check';
import { test } from 'tap';
import { tokenize } from '../../../../../lib/host/files/config-tokens';
import { goconserverSettings } from '../../../../../lib/resources/services/data/console-conf';
import { replaceHostsInText } from '../../../../../lib/resources/services/data/settings';
import { hosts, remark, rewritten, servers, spellings, tokensOfSample, vip } from './rewrite-samples';

const words = (content: string) => Array.from(tokenize(content), ({ text }) => text.toLowerCase()).join(' ');

for (const server of servers) {
  const expected = tokensOfSample(server, 'after').join(' ').toLowerCase();

  test(`${server}: hosts are replaced in the known settings, and nowhere else`, async (t) => {
    t.equal(words(rewritten(server, tokensOfSample(server, 'before').join(' '))), expected);
  });

  test(`${server}: layout, comments and letter case change no result`, async (t) => {
    const always = (is: (after: string, before: string) => boolean) =>
      fc.assert(
        fc.property(spellings(server), (text) => is(rewritten(server, text), text)),
        { seed: 49, numRuns: 200 },
      );
    await t.resolves(
      always((after) => words(after) === expected),
      'the statements are the same',
    );
    await t.resolves(
      always((after, before) => after.split(remark).length === before.split(remark).length),
      'all comments stay',
    );
    await t.resolves(
      always((after) => rewritten(server, after) === after),
      'a second rewrite changes nothing',
    );
  });
}

test("goconserver's address is replaced, but not in a comment", async (t) => {
  const yaml = (ip: string) => `global:\n  host: ${ip} # 10.0.0.1\n  # host: 10.0.0.1\n`;
  t.equal(replaceHostsInText(yaml('10.0.0.1'), hosts, goconserverSettings), yaml(vip));
});

test('the leases of 50,000 hosts are rewritten in a heap of six times their size', async (t) => {
  const host = `host cn { dynamic; hardware ethernet 52:54:00:00:00:01; fixed-address 10.0.1.1;
    supersede server.ddns-hostname = "cn"; supersede host-name = "cn"; supersede server.next-server = 0a:00:00:01;
    if option client-architecture = 00:00 { supersede server.filename = "http://10.0.0.1:80/tftpboot/nodes/cn"; } }\n`;
  const script = `const servers = new Map([['10.0.0.1', '${vip}']]);
    const text = require(process.argv[1]).readdressConfig(process.argv[2].repeat(50000), { servers }, 'dhcpd');
    process.stdout.write(text.slice(-99));`;
  const heap = `--max-old-space-size=${Math.round((6 * 50_000 * host.length) / 2 ** 20)}`;
  const module = require.resolve('../../../../../lib/resources/services/data/peer-addresses');
  t.match(spawnSync(process.execPath, [heap, '-e', script, module, host], { encoding: 'utf8' }).stdout, vip);
});
