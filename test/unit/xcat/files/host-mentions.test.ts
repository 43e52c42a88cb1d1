import { test } from 'tap';
import { Deadline } from '../../../../lib/ocf/deadline';
import { hostMentions } from '../../../../lib/xcat/files/host-mentions';

const hosts = new Map(['10.0.0.1', 'mn1'].map((host) => [host, '10.0.0.100']));
const naming = 'logging host 10.0.0.1\n';

test("the site's files that mention a host are found", async (t) => {
  const top = t.testdir({
    install: {
      postscripts: {
        site: 'curl http://mn1/site\n',
        others: '# like 10.0.0.1\nping 10.0.0.11\nssh-rsa AAAA root@mn1\n10.0.0.1 mn1\n',
      },
      prescripts: { begin: naming },
      custom: { deep: { motd: naming }, large: naming.repeat(20_000), binary: `\0${naming}`, mounted: { far: naming } },
    },
    tftp: { switch: { 'sw1.cfg': naming }, 'pxelinux.cfg': { cn1: naming }, '0A000005': naming },
    synced: { directory: { 'ntp.conf': naming }, unused: naming },
    synclist: `${t.testdirName}/synced/directory -> /etc/\n`,
  });
  const tables = {
    site: [
      { key: 'installdir', value: `${top}/install` },
      { key: 'tftpdir', value: `${top}/tftp` },
    ],
    osimage: [{ imagename: 'a', synclists: `${top}/synclist` }],
  };
  const search = (ms: number) => hostMentions(tables, hosts, [`${top}/install/custom/mounted`], Deadline.in(ms));
  t.strictSame(await search(600_000), {
    files: [
      'install/custom/deep/motd',
      'install/postscripts/site',
      'install/prescripts/begin',
      'synced/directory/ntp.conf',
      'tftp/switch/sw1.cfg',
    ].map((path) => `${top}/${path}`),
    unsearched: [],
  });
  const late = await search(0);
  t.strictSame(late.files, []);
  t.ok(late.unsearched.includes(`${top}/tftp`), 'paths not searched before the deadline are listed');
});
