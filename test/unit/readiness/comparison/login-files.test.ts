import fs from 'node:fs';
import { dirname } from 'node:path';
import { test } from 'tap';
import { exclusionsOf } from '../../../../lib/readiness/comparison/moving-files';
import { write } from '../../resources/host-files/pair';

const words = (text: string) => text.trim().split(/\s+/);
const moving = (paths: string) => words(paths).filter((path) => !exclusionsOf({}).stays(path));

test('what decides who can log in or become root stays on each host, and other sources move', async (t) => {
  write('/etc/passwd', 'ann:x:1000:1000::/srv/ann:/bin/sh\n');
  const staying = `/etc/sudoers /etc/sudoers.d/ops /etc/profile /etc/profile.d/lmod.sh /etc/bashrc /etc/bash.bashrc /etc/csh.login
    /etc/environment /etc/security/access.conf /etc/authselect/system-auth /etc/nsswitch.conf /etc/sssd/sssd.conf /etc/krb5.conf
    /etc/ssh/shosts.equiv /etc/polkit-1/rules.d/10.rules /etc/ld.so.preload /etc/ld.so.conf.d/a.conf /etc/nologin /etc/shells
    /etc/selinux/config /etc/hosts.deny /root/.bashrc /root/.ssh/authorized_keys /srv/ann/.ssh/authorized_keys /srv/ann/.profile`;
  t.strictSame(moving(staying), []);
  const others = `/etc/slurm/slurm.conf /etc/munge/munge.key /etc/motd /etc/skel/.bashrc /srv/image/etc/sudoers
    /srv/image/root/.ssh/authorized_keys /srv/ann/.xcat/ca.pem /srv/ann/.sshx /root/notes`;
  t.strictSame(moving(others), words(others));
});

test('so does what those files include, run or link to', async (t) => {
  const files = {
    '/etc/sudoers': '#includedir /srv/rules\n@include /srv/sudo.%h\n# include /srv/comment\nann ALL=/srv/command\n',
    '/srv/rules/ops': '@include "/srv/deeper"\n',
    '/etc/profile':
      '[ -f /srv/tested ] && . /srv/env.sh\n# . /srv/comment\nexport SLURM_CONF=/srv/slurm.conf\n. /srv/$NAME\n',
    '/srv/env.sh': 'source "/srv/more.sh"\n. /etc/profile\n',
    '/etc/pam.d/sshd':
      'auth required pam_listfile.so file=/srv/allowed # /srv/comment\nsession required pam_x.so dir=/srv\n',
    '/etc/ld.so.preload': '/srv/one.so /srv/two.so\n',
    '/etc/ssh/sshd_config': 'AuthorizedKeysFile .ssh/authorized_keys /srv/keys/%u\nBanner /srv/banner\n',
    '/srv/linked.sh': '',
  };
  for (const [path, text] of Object.entries(files)) write(path, text);
  const link = '/etc/profile.d/site.sh';
  fs.mkdirSync(dirname(link));
  fs.symlinkSync('../../srv/linked.sh', link);
  const staying = `/srv/rules/ops /srv/rules/new /srv/sudo.mn1 /srv/deeper /srv/env.sh /srv/more.sh /srv/allowed /srv/one.so /srv/two.so
    /srv/keys/ann /srv/linked.sh`;
  t.strictSame(moving(staying), []);
  const others = '/srv/comment /srv/command /srv/tested /srv/slurm.conf /srv/banner /srv/other';
  t.strictSame(moving(others), words(others));
});
