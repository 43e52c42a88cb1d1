import { test } from 'tap';
import { expandRange, nodeRange, rangeItems } from '../../../lib/xcat/node-range';

test('consecutive names become a range, and no name is lost or added', async (t) => {
  const range = (names: string) => nodeRange(names.split(' '));
  t.equal(range('cn10 cn9 cn8 cn9 cn12 login'), 'cn[8-10],cn12,login');
  t.equal(range('n098 n099 n100 n1 n02'), 'n1,n02,n[098-100]', 'the padding counts');
  t.equal(range('r1n1-ib r1n2-ib r2n1-ib r1n3'), 'r1n[1-2]-ib,r1n3,r2n1-ib');
  t.equal(range('1 2'), '1,2', 'xCAT needs a prefix before the bracket');
});

const expand = (list: string, defined: readonly string[] = []) =>
  rangeItems(list)
    .map((item) => expandRange(item, (name) => defined.includes(name))?.join(' ') ?? '?')
    .join(' ');

test("the plain forms of a range give the names that xCAT's noderange gives", async (t) => {
  for (const [list, names] of Object.entries({
    'cn08-cn11': 'cn08 cn09 cn10 cn11',
    'cn9-cn10,cn1:cn2': 'cn9 cn10 cn1 cn2',
    'cn99-cn100,cn099-cn100': 'cn99 cn100 cn099 cn100',
    'cn1-cn002': 'cn1 cn2',
    'cn1-cn1': 'cn1',
    'r1n01-r2n01': 'r1n01 r2n01',
    'cn1-bmc-cn2-bmc': 'cn1-bmc cn2-bmc',
    'cn[01,03-05],login': 'cn01 cn03 cn04 cn05 login',
    'r[1-2]n01': 'r1n01 r2n01',
    'r[1,3]n[01-02]-ib': 'r1n01-ib r1n02-ib r3n01-ib r3n02-ib',
    'cn[1-2][0,5]': 'cn10 cn15 cn20 cn25',
    'cn[1-2]0': 'cn10 cn11 cn12 cn13 cn14 cn15 cn16 cn17 cn18 cn19 cn20',
    'mn1-bmc,a-b-c,cn1-cn2-x,rack1-10': 'mn1-bmc a-b-c cn1-cn2-x rack1-10',
  }))
    t.equal(expand(list), names, list);
});

test('pasted text may have line ends and blanks', async (t) => {
  t.equal(expand(' cn1\r\ncn2 \n\ncn3,\n\tcn[4, 6]  cn7-cn8\n'), 'cn1 cn2 cn3 cn4 cn6 cn7 cn8');
});

test('a defined name is never taken for a range or an operator', async (t) => {
  const names = ['cn1-cn3', 'cn3-cn1', 'old racks', 'a+b', '17'];
  t.equal(expand(names.join(), names), names.join(' '));
});

test('operators, patterns and mistaken ranges are not understood', async (t) => {
  const operators = [
    '-cn03',
    'all -cn03',
    'a@b',
    'cn1+3',
    '(cn1)',
    '/cn0.*',
    'cn*',
    '^/tmp/list',
    'mgt==ipmi',
    '1-3',
    '7',
  ];
  const mistakes = [
    'cn10-cn01',
    'cn[2-1]',
    'r1n1-r2n2',
    'cn[1-',
    'cn1]',
    'cn[]',
    'cn[1,]',
    'cn[a-c]',
    'cn1 - cn3',
    'cn1-',
  ];
  const tooLong = ['cn1-cn9999999', 'r[1-2000]n[1-1000]', `cn${'9'.repeat(400)}-cn1`];
  for (const list of [...operators, ...mistakes, ...tooLong]) t.equal(expand(list), '?', list);
});
