import { test } from 'tap';
import { corosyncNodes, hasQuorumDevice, keepsQuorumAlone } from '../../../lib/pacemaker/corosync';
import { savedTexts } from '../saved-forms';

const nodelist = `nodelist {
\tnode{
\t\tname : MN1.cluster
\t\tring0_addr: fd00::1  
\t}
#\tnode {
#\t\tname: mn0
#\t}
  node: {
    ring0_addr: 10.0.0.2
    name:mn2
  }
}
`;

test('the nodelist is the same however the file was saved', async (t) => {
  const nodes = [
    { name: 'MN1.cluster', address: 'fd00::1' },
    { name: 'mn2', address: '10.0.0.2' },
  ];
  for (const [form, text] of savedTexts(nodelist)) t.strictSame(corosyncNodes(text), nodes, form);
});

test('two_node counts only in its section, and the last value wins', async (t) => {
  const cases: readonly (readonly [string, boolean])[] = [
    ['quorum {\n  two_node: 1\n}', true],
    ['quorum.two_node: 1', true],
    ['quorum {\n  #two_node: 1\n}', false],
    ['totem {\n  two_node: 1\n}', false],
    ['quorum {\n  two_node: 1\n  two_node: 0\n}', false],
  ];
  for (const [text, keeps] of cases) t.equal(keepsQuorumAlone(`${nodelist}${text}\n`), keeps, JSON.stringify(text));
});

test('a quorum device counts only if corosync.conf sets its model', async (t) => {
  t.equal(hasQuorumDevice('quorum {\r\n  device {\r\n    model: net\r\n  }\r\n}\r\n'), true);
  t.equal(hasQuorumDevice('quorum {\n  device {\n#    model: net\n  }\n}\n'), false);
});
