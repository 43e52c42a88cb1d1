import childProcess from 'node:child_process';
import { linkSync } from 'node:fs';
import { test } from 'tap';
import { Deadline } from '../../../../../lib/ocf/deadline';
import { noLog } from '../../../../../lib/ocf/log';
import { savedStateIn } from '../../../../../lib/resources/saved-state/saved-state';
import * as peerAddresses from '../../../../../lib/resources/services/data/peer-addresses';
import { unknownSite } from '../../../../../lib/xcat/client';
import { machine, type Program } from '../../../agents/machine';

const folder = '../../../../../lib/resources/services/data';
const { spawnSync } = childProcess;
const bootFile = (ip: string) => `append xcatd=${ip}:3001\n`;

test("a takeover replaces the other host's address in the discovery files of a further network, and in no other file", async (t) => {
  const servers = new Map([
    ['10.0.0.2', '10.0.0.100'],
    ['10.1.0.2', '10.1.0.1'],
  ]);
  const { restoreServiceData } = t.mockRequire(`${folder}/restore`, {
    [`${folder}/peer-addresses`]: { ...peerAddresses, peerReplacements: async () => ({ servers, listeners: servers }) },
  });
  // The real find, on the files of the simulated machine.
  const find: Program = (args) => {
    const words = args.map((word) => word.replace(/^(?=\/shared\/)/, t.testdirName));
    return spawnSync('find', words, { encoding: 'utf8' }).stdout.replaceAll(t.testdirName, '');
  };
  const ofNetwork = (ip: string) => ({
    '/shared/tftpboot/xcat/xnba/nets/10.1.0.0_24': bootFile(ip),
    '/shared/tftpboot/xcat/ipxe/nets/10.1.0.0_24.uefi': bootFile(ip),
    '/shared/tftpboot/pxelinux.cfg/0A0100': bootFile(ip),
    '/shared/tftpboot/pxelinux.cfg/0A010008': bootFile(ip),
    '/shared/tftpboot/pxelinux.cfg/s390x/10.1.0.0_24': bootFile(ip),
    '/shared/tftpboot/boot/grub2/grub.cfg-0A0100': bootFile(ip),
  });
  const others = {
    '/shared/tftpboot/pxelinux.cfg/cn1': bootFile('10.1.0.2'),
    '/shared/tftpboot/boot/grub2/cn2': bootFile('10.1.0.2'),
    '/shared/tftpboot/xcat/xnba/nets/10.2.0.0_24': bootFile('10.1.0.20'),
  };
  const mn1 = machine(t, { files: { ...ofNetwork('10.1.0.2'), ...others }, programs: { find } });
  const grub2 = `${t.testdirName}/shared/tftpboot/boot/grub2`;
  linkSync(`${grub2}/cn2`, `${grub2}/grub.cfg-0A01000B`);
  const site = { ...unknownSite, master: '10.0.0.100' };
  const savedState = savedStateIn('/shared', Deadline.in(600_000));
  await restoreServiceData('xcat-network', [{ name: 'dhcpd', units: ['dhcpd'] }], site, savedState, noLog);
  t.has(mn1.files(), {
    ...ofNetwork('10.1.0.1'),
    ...others,
    '/shared/tftpboot/boot/grub2/grub.cfg-0A01000B': bootFile('10.1.0.2'),
  });
});
