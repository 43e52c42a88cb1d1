import { type PairNetwork, pairAddressing } from '../../../../lib/xcat/references/addressing';

export const vip = '10.88.0.100';
export const secondVip = '10.89.0.100';

/** mn1, in a network with the main virtual address, one with a second, and one without any. */
export const pair: PairNetwork = {
  virtual: [
    { ip: vip, hostname: 'xcatmn' },
    { ip: secondVip, hostname: 'xcatmn-b' },
  ],
  held: ['127.0.0.1', '10.88.0.1', vip, '10.89.0.1', secondVip, '10.90.0.1'].map((ip) => ({ ip, prefix: 24 })),
  hosts: '127.0.0.1 localhost\n10.88.0.1 MN1.site.test mn1\n10.89.0.1 mn1-b\n10.90.0.1 mn1-ib\n10.89.0.12 far2\n',
  domain: 'xl.test',
};

export const addressing = pairAddressing(pair, ['mn1', 'mn2'], ['10.88.0.2', '10.89.0.2']);
