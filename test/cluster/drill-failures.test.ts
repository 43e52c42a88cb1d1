import { test } from 'tap';
import type { LabNode } from '../lab';
import { commandsMatching } from '../lab/command-lines';
import { collectMail, commandsOfGuide, drill, hasConstraint, isBackHome, mails, signalledDrill } from './support/drill';
import { Site } from './support/site';
import { statusOn } from './support/status-text';

// Drills that do not pass, on a pair with Kea.

let site: Site;
let home: LabNode;
let passive: LabNode;

test('a pair is set up with a mail alert', async (t) => {
  site = await Site.fresh('drill-failures', (line) => t.comment(line));
  await site.xcat(site.lab.node('mn1'), 'chdef', '-t', 'site', 'dhcpbackend=kea');
  await collectMail(site);
  for (const { name } of site.lab.nodes) await site.setUp(name);
  home = await site.waitActive();
  passive = site.other(home);
  await home.run(['sh', '-c', commandsOfGuide('pacemaker.md', /^crm configure alert/)]);
});

test('if the move fails, the drill verifies the services on the original node', async (t) => {
  await passive.run(['mv', '/opt/xcat', '/opt/xcat.away']);
  const { code, stdout } = await drill(home, '--force');
  t.equal(code, 1);
  t.match(stdout, /^FAILED +move g-xcat from .*: start of xcat-\w+ on /m);
  t.match(
    stdout,
    new RegExp(`^passed +test the services .* on ${home.name} [\\s\\S]*^drill failed: ${home.name} is the active`, 'm'),
  );
  t.match(await mails(home), new RegExp(`xcat-\\w+ on ${passive.name}: start: `));
  await isBackHome(t, site, home);
  await passive.run(['mv', '/opt/xcat.away', '/opt/xcat']);
  await home.run(['crm_resource', '--cleanup']);
});

test('a drill from the passive node detects a service that runs but does not serve', async (t) => {
  const fault = '/etc/apache2/conf-enabled/fault.conf';
  await passive.writeFile('/etc/xcatha.ignore', `${fault}\n`);
  await passive.writeFile(fault, 'Redirect 503 /install\n');
  const { code, stdout, stderr } = await drill(passive, '--json');
  t.equal(code, 1, stderr);
  const report = JSON.parse(stdout);
  t.match(report, { result: 'failed', from: home.name, to: passive.name, activeNode: home.name });
  t.same(
    report.services.filter(({ result }: { result: string }) => result !== 'passed'),
    [{ node: passive.name, service: 'http', result: 'failed', detail: 'HEAD /install/: status 503' }],
  );
  await isBackHome(t, site, home);
  await passive.run(['rm', fault]);
  const status = async () => (await statusOn(home)).stdout;
  const noted = await status();
  t.match(
    noted,
    new RegExp(`${passive.name} is not ready: the last drill failed on .*: http: HEAD /install/: status 503`),
  );
  const checked = await home.exec(['xcatha-setup', 'check'], { timeoutMs: 120_000 });
  await home.run(['sh', '-c', commandsMatching(checked.stdout, /^ +crm_attribute .*drill/s)[0] ?? 'false']);
  t.notMatch(await status(), 'the last drill failed', 'the printed command clears it');
});

test('Ctrl-C clears the constraint, and the report says where the management node runs', async (t) => {
  const { code, stdout } = await signalledDrill(home, 'INT');
  t.equal(await hasConstraint(home), false);
  t.equal(code, 1);
  t.match(stdout, `\ndrill interrupted: ${(await site.waitActive()).name} is the active node`);
});

test('the lab is taken down', async () => {
  await site.lab.down();
});
