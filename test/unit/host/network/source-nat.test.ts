import { test } from 'tap';
import {
  isMasqueraded,
  parseIptablesRules,
  parseNftRules,
  sourceNatRules,
} from '../../../../lib/host/network/source-nat';
import { Deadline } from '../../../../lib/ocf/deadline';
import { machine } from '../../agents/machine';

const network = { ip: '10.88.0.100', prefix: 24 };

test('an iptables NAT rule counts only if it applies to the network', async (t) => {
  const judged = (...rules: string[]) =>
    isMasqueraded(parseIptablesRules(`*nat\n${rules.join('\n')}\nCOMMIT\n`), network);
  t.ok(judged('-A POSTROUTING -o eth1 -j MASQUERADE'));
  t.ok(judged('-A POSTROUTING -s 10.0.0.0/8 -m comment --comment "the nodes" -j SNAT --to-source 192.0.2.1'));
  t.ok(judged('-A POSTROUTING -j site', '-A site ! -d 10.88.0.0/24 -j MASQUERADE'));
  t.notOk(judged('-A POSTROUTING -s 172.17.0.0/16 ! -o docker0 -j MASQUERADE'));
  t.notOk(judged('-A POSTROUTING ! -s 10.88.0.0/16 -j MASQUERADE'));
  t.notOk(judged('-A POSTROUTING -m mark --mark 0x2000/0x2000 -j MASQUERADE'));
  t.notOk(judged('-A POSTROUTING -s 10.89.0.0/24 -j podman', '-A podman ! -d 224.0.0.0/4 -j MASQUERADE'));
});

test('an nftables NAT rule counts only if it applies to the network', async (t) => {
  const place = { family: 'inet', table: 'site' };
  const rule = (chain: string, ...expr: unknown[]) => ({ rule: { ...place, chain, expr } });
  const from = (right: unknown) => ({
    match: { op: '==', left: { payload: { protocol: 'ip', field: 'saddr' } }, right },
  });
  const masquerade = { masquerade: null };
  const judged = (...rules: object[]) => {
    const set = { set: { ...place, name: 'nodes', elem: [{ range: ['10.88.0.10', '10.88.0.90'] }] } };
    const nftables = [{ chain: { ...place, name: 'post', hook: 'postrouting' } }, set, ...rules];
    return isMasqueraded(parseNftRules(JSON.stringify({ nftables })), network);
  };
  const zones = {
    vmap: { key: { meta: { key: 'oifname' } }, data: { set: [['eth1', { goto: { target: 'public' } }]] } },
  };
  t.ok(judged(rule('post', from('@nodes'), { snat: { addr: '192.0.2.1' } })));
  t.ok(judged(rule('post', zones), rule('public', masquerade)));
  t.notOk(judged(rule('public', masquerade)), 'no packet reaches that chain');
  t.notOk(judged(rule('post', from({ prefix: { addr: '192.168.122.0', len: 24 } }), masquerade)));
  t.notOk(judged(rule('post', { match: { op: '==', left: { meta: { key: 'mark' } }, right: 1 } }, masquerade)));
});

test('a match on new connections counts, and a match that is not understood gives "unknown"', async (t) => {
  const iptables = (match: string) =>
    isMasqueraded(parseIptablesRules(`*nat\n-A POSTROUTING ${match} -j MASQUERADE\nCOMMIT\n`), network);
  t.equal(iptables('-o eth1 -m conntrack --ctstate NEW,RELATED'), true);
  t.equal(iptables('-m state --state NEW'), true);
  t.equal(iptables('-m conntrack ! --ctstate NEW'), undefined);
  t.equal(iptables('-m set --match-set nodes src'), undefined);
  t.equal(iptables('-s 172.17.0.2/32 -p tcp -m tcp --dport 80'), false);

  const place = { family: 'ip', table: 'nat' };
  const nft = (left: object, op: string, right: unknown) => {
    const rule = { ...place, chain: 'post', expr: [{ match: { left, op, right } }, { masquerade: null }] };
    const nftables = [{ chain: { ...place, name: 'post', hook: 'postrouting' } }, { rule }];
    return isMasqueraded(parseNftRules(JSON.stringify({ nftables })), network);
  };
  const state = { ct: { key: 'state' } };
  t.equal(nft(state, 'in', 'new'), true);
  t.equal(nft(state, '==', { set: ['related', 'new'] }), true);
  t.equal(nft(state, '!=', 'new'), undefined);
  t.equal(nft({ meta: { key: 'l4proto' } }, '==', 'tcp'), undefined);
  t.equal(nft({ meta: { key: 'mark' } }, '==', 1), false);
  t.equal(nft({ meta: { key: 'mark' } }, '!=', 1), undefined);
});

for (const program of ['iptables-nft-save', 'iptables-save']) {
  test(`the rules of iptables are found on a host that has only ${program}`, async (t) => {
    const rules = () => '*nat\n-A POSTROUTING -o eth1 -j MASQUERADE\nCOMMIT\n';
    machine(t, { files: { [`/usr/sbin/${program}`]: '' }, programs: { [program]: rules } });
    t.equal(isMasqueraded(await sourceNatRules(Deadline.in(60_000)), network), true);
  });
}
