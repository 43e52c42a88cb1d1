import { test } from 'tap';
import { remedyText } from '../../../../lib/findings/remedy';
import { possibleCauses } from '../../../../lib/inspection/rules/placement-causes';
import { clusterOf } from '../../check/samples';

/** What is said of the rule of --ping for mn1, which has these attributes. */
async function pingFinding(attributes: string) {
  const rule = '<rsc_location id="net" rsc="g-xcat"><rule id="net-rule" score-attribute="xcat-ping"/></rsc_location>';
  const cib = (text: string) =>
    text
      .replace('</constraints>', `${rule}$&`)
      .replace(
        /<node_state [^>]*uname="mn1"[^>]*>/,
        `$&<instance_attributes id="a">${attributes}</instance_attributes>`,
      );
  const found = possibleCauses(await clusterOf({ cib }), 'mn1').find(
    ({ elements }) => elements[0]?.attributes.id === 'net',
  );
  return { evidence: found?.finding.evidence, advice: remedyText(found?.finding.remedy ?? '') };
}

test('a node that has not yet published xcat-ping is not reported as banned', async (t) => {
  t.match(await pingFinding(''), { evidence: /^mn1 has not yet reported/, advice: /^wait/ });
});

test('a node with xcat-ping=0 is reported, with the advice to repair it', async (t) => {
  const finding = await pingFinding('<nvpair id="ping" name="xcat-ping" value="0"/>');
  t.match(finding, { evidence: 'by the node attribute xcat-ping', advice: 'repair what sets them on mn1' });
});
