import { type Finding, mergeFindings, ok, shortListText, unknown, warning } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import { commandText, groupBy } from '../../xcat/references/change';
import { networksBypassingServiceNodes } from '../../xcat/references/service-nodes';
import { xcatmasterKeyword } from '../../xcat/tables';
import { type Check, check } from '../check';
import { valueOrSkip } from '../fact';
import type { ServiceNodeAnswer } from '../facts/service-nodes';
import { skipWithoutTables } from '../preconditions';
import type { Facts } from '../queries';

export const serviceNodeCheck: Check = check(
  'service-nodes',
  'service nodes use the database at a virtual address, and boot their own nodes',
  (facts) => {
    skipWithoutTables(facts);
    const answers = valueOrSkip(facts.serviceNodes);
    const failed = answers.filter(({ fault, unanswered }) => fault !== undefined && !unanswered);
    const untested = answers.filter(({ unanswered }) => unanswered);
    return mergeFindings(
      ok(answers.length === 0 ? 'none uses the database' : `xcatd answers on ${shortListText(namesOf(answers))}`),
      failed.length > 0 && failureFinding(failed),
      untested.length > 0 && unknown(faultsText(untested)),
      ...tftpFindings(facts),
    );
  },
);

function failureFinding(failed: readonly ServiceNodeAnswer[]): Finding {
  const range = namesOf(failed).join(',');
  return warning(
    faultsText(failed),
    remedy`check that each is up and has a virtual address as xcatmaster, then run ${{ command: `updatenode ${range} -P servicenode` }} ${{ command: `xdsh ${range} "systemctl restart xcatd"` }}`,
  );
}

function faultsText(answers: readonly ServiceNodeAnswer[]): string {
  const faults = [...groupBy(answers, ({ fault = '' }) => fault)];
  return faults.map(([fault, nodes]) => `${shortListText(namesOf(nodes))}: ${fault}`).join('; ');
}

function namesOf(answers: readonly ServiceNodeAnswer[]): string[] {
  return answers.map(({ name }) => name);
}

function tftpFindings(facts: Facts): Finding[] {
  const networks = networksBypassingServiceNodes(valueOrSkip(facts.tables), valueOrSkip(facts.addressing));
  return networks.map(({ netname: object = '', tftpserver: found = '' }) => {
    const command = commandText({
      table: 'networks',
      object,
      attribute: 'tftpserver',
      found,
      wanted: xcatmasterKeyword,
    });
    return warning(
      `networks ${object}: tftpserver is ${found}, so service nodes send their nodes to the management node for boot files`,
      remedy`an earlier xcatha-setup may have set that: run ${{ command }}, and restart xcatd on the service nodes; if it is intended, set tftpserver=${found} on those nodes`,
    );
  });
}
