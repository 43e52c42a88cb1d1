import { test } from 'tap';
import { databaseTool, optionalTools, requiredTools } from '../../../lib/inspection/facts/tools';
import { dependencies } from '../../../packaging/packages/common';

test('the packages depend on every program that check requires, except the clients of database servers', async (t) => {
  const essential = ['tar'];
  const deb = [...dependencies('bun', 'deb').join(' ').split(' '), ...essential];
  const rpm = dependencies('bun', 'rpm').join(' ').split(/[ ()]/);
  for (const { names, from } of [...requiredTools, ...optionalTools, databaseTool('sqlite')]) {
    const packages = typeof from === 'string' ? { deb: from, rpm: from, suse: from } : { suse: from.rpm, ...from };
    t.ok(deb.includes(packages.deb), `the deb brings ${names[0]}`);
    t.ok(rpm.includes(packages.rpm) && rpm.includes(packages.suse), `the rpm brings ${names[0]}`);
  }
});
