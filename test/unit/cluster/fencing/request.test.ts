import { execFileSync } from 'node:child_process';
import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import {
  fenceProblems,
  missingCommaWarnings,
  parseFenceArg,
  strippedValueWarnings,
} from '../../../../lib/cluster/fencing/request';
import { findingText } from '../../../../lib/findings/finding';
import { render } from '../../../../lib/findings/render';
import { Failure } from '../../../../lib/ocf/failure';
import { redact } from '../../../../lib/ocf/secrets';

const problemsOf = (...fences: string[]) => fenceProblems({ fences }).map(findingText).join('\n');

/** The values of --fence that a refusal prints, as a shell passes them on. */
function advisedValues(text: string): string[] {
  const printed = fenceProblems({ fences: [text] }).flatMap((problem) => render(problem));
  const options = printed.join('\n').match(/^ +--fence (.*\\\n)*.*/gm) ?? [];
  return options.map((option) => execFileSync('sh', ['-c', `set -- ${option}; printf %s "$2"`], { encoding: 'utf8' }));
}

test('a fencing device is read from its text, and its secret from a file', async (t) => {
  const file = join(t.testdir({ password: 'p,w=d \nsecond line' }), 'password');
  chmodSync(file, 0o600);
  t.same(parseFenceArg('mn1=fence_xvm'), { node: 'mn1', agent: 'fence_xvm', params: {} });
  t.same(parseFenceArg(`mn-2.x=fence_ipmilan:ip=10.0.0.1,password=@${file},lanplus=1,options=a=b\\,c`), {
    node: 'mn-2.x',
    agent: 'fence_ipmilan',
    params: { ip: '10.0.0.1', password: 'p,w=d ', lanplus: '1', options: 'a=b,c' },
    secrets: ['password'],
  });
});

test('an invalid --fence value is refused with the reason, without echoing a secret', async (t) => {
  const cases: [string, RegExp][] = [
    ['', /must be NODE=AGENT/],
    ['mn1', /must be NODE=AGENT/],
    ['mn1=fence x', /must be NODE=AGENT/],
    ['mn1=fence_x:', /has "" where key=value/],
    ['mn1=fence_x:ip', /has "ip" where key=value/],
    ['mn1=fence_x:ip=1,', /has "" where key=value/],
    ['mn1=fence_x:ip=', /where key=value/],
    ['mn1=fence_x:ip=1,ip=2', /has ip twice/],
    ['mn1=fence_x:password=open', /has a secret in password/],
    ['mn1=fence_x:passwd', /has "\*\*\*"/],
  ];
  for (const [text, problem] of cases) {
    t.match(problemsOf(text), problem, text);
    t.notMatch(problemsOf(text), 'open', text);
    // The parser also gets the values that an earlier release has stored.
    if (!problem.source.includes('has a secret')) t.throws(() => parseFenceArg(text), Failure, text);
  }
  t.match(problemsOf('mn1=a', 'mn2=a', 'mn1=b'), /two devices for mn1/);
  t.equal(problemsOf('mn1=a', 'mn2=a'), '');
});

test('a secret file must exist, be private and not be empty', async (t) => {
  const directory = t.testdir({ open: 'x', empty: '\nx' });
  chmodSync(join(directory, 'open'), 0o644);
  chmodSync(join(directory, 'empty'), 0o600);
  const read = (name: string) => () => parseFenceArg(`mn1=fence_x:password=@${join(directory, name)}`);
  t.throws(read('open'), { message: /can be read by others: chmod 600/, code: 2 });
  t.throws(read('empty'), { message: /nothing in its first line/ });
  t.throws(read('absent'), { message: /does not exist/ });
  writeFileSync(join(directory, 'absent'), 'x', { mode: 0o600 });
  t.equal(read('absent')().params.password, 'x');
});

test('enclosing quotes and blanks after a comma are not part of a value', async (t) => {
  t.same(parseFenceArg(`mn1=fence_x:username="root", a='x,y',b="it's",c=say "hi",d="`).params, {
    username: 'root',
    a: 'x,y',
    b: "it's",
    c: 'say "hi"',
    d: '"',
  });
  t.match(problemsOf('mn1=fence_x:password="open"'), /has a secret in password/);
  t.match(problemsOf('mn1=fence_x:ip=""'), /where key=value/);
});

test('a password is read verbatim; it is refused if the CIB would alter it, and gets a warning if the agent would', async (t) => {
  const file = join(t.testdir(), 'password');
  const read = (content: string | Buffer) => {
    writeFileSync(file, content, { mode: 0o600 });
    return parseFenceArg(`mn1=fence_x:password=@${file}`);
  };
  t.equal(read('Grüße1\n').params.password, 'Grüße1');
  t.equal(read('\uFEFFSecret1\r\n').params.password, 'Secret1');
  for (const content of [Buffer.from('Grüße1', 'latin1'), 'Sec\tret', 'Sec\x1bret', 'Secrüt&1', '#Default']) {
    t.throws(() => read(content), { code: 2, message: /^(?!.*Sec)/ }, JSON.stringify(String(content)));
  }
  t.match(strippedValueWarnings(read('Secret1 \n')), [/^--fence mn1: password ends in a space, which/]);
  t.match(strippedValueWarnings(read('"Secret1"\n')), [/^--fence mn1: password is enclosed in double quotes, which/]);
  t.same(strippedValueWarnings(read(' "Secret1\n')), []);
});

test('every kind of secret must be given in a file', async (t) => {
  for (const key of ['community', 'api_key', 'apikey', 'secret', 'auth_token', 'snmp_priv_passwd']) {
    const problems = problemsOf(`mn1=fence_x:ip=1,${key}=open`);
    t.match(problems, `write ${key}=@/path/of/the/file`);
    t.notMatch(problems, 'open', key);
  }
  t.equal(problemsOf('mn1=fence_x:password_script=/root/get,identity_file=/root/key,token_file=/root/token'), '');
});

test('parameters that are not separated by commas are refused with the correct form, without a secret', async (t) => {
  const cases = {
    'ip=10.0.1.1 username=root': 'ip=…,username=…',
    'ip=10.0.1.1 username=root password=open': 'ip=…,username=…,password=…',
    'lanplus=1,ip=10.0.1.1  privlvl=operator': 'lanplus=…,ip=…,privlvl=…',
    'ip = 10.0.1.1\tcipher = 17': 'ip=…,cipher=…',
    'ip=10.0.1.1\u00a0cipher=17': 'ip=…,cipher=…',
    'ip=10.0.1.1 \\\n cipher=17': 'ip=…,cipher=…',
    'ip=10.0.1.1;username=root': 'ip=…,username=…',
    'ip="10.0.1.1" community="open"': 'ip=…,community=…',
    "ip='10.0.1.1' cipher='17'": 'ip=…,cipher=…',
    'password=@/root/file ip=10.0.1.1': 'password=…,ip=…',
    'pcmk_host_list=mn1 mn2 power_wait=4': 'pcmk_host_list=…,power_wait=…',
    'pcmk_host_map=mn1:1;mn2:2 ssl_insecure=1': 'pcmk_host_map=…,ssl_insecure=…',
    'pcmk_host_map=mn1=1 mn2=2 pcmk_delay_max=5': 'pcmk_host_map=…,pcmk_delay_max=…',
    'ssh_options=-4 passwd=open': 'ssh_options=…,passwd=…',
    'username= password=open': 'username=…,password=…',
    'ip= username=root': 'ip=…,username=…',
    'plug= cipher=17': 'plug=…,cipher=…',
    'password_script=/x/y method=cycle privlvl=operator': 'password_script=…,method=…,privlvl=…',
    'ip=10.0.1.1 lanplus': 'ip=…,lanplus=…',
    'username=root ssl_insecure': 'username=…,ssl_insecure=…',
    'ip=10.0.1.1 open': 'ip=…,key=…',
    'password_script=/root/get username=root': 'password_script=…,username=…',
    'password_script=/root/get host=mn1 lanplus=1': 'password_script=…,lanplus=…',
    'password_script=/root/get pcmk_host_list=mn1 mn2': 'password_script=…,pcmk_host_list=…',
    'snmp_priv_passwd_script=/root/get password=open': 'snmp_priv_passwd_script=…,password=…',
    'plug=mn1 SSL ssl_insecure=1': 'plug=…,ssl_insecure=…',
    'plug=mn1 ssl_insecure': 'plug=…,ssl_insecure=…',
    'plug=i-1 region=eu token=open': 'plug=…,region=…,token=…',
    'plug=3 action=off': 'plug=…,action=…',
    'plug=mn1 secret=open': 'plug=…,secret=…',
    'password=a b=open': 'password=…,b=…',
    'username=root auth=md5': 'username=…,auth=…',
    'community=open ip=10.0.1.1': 'community=…,ip=…',
  };
  for (const [parameters, form] of Object.entries(cases)) {
    const text = `mn1=fence_x:${parameters}`;
    const [withCommas = ''] = advisedValues(text);
    t.equal(withCommas.replace('mn1=fence_x:', '').replace(/\s*=[^,]*/g, '=…'), form, parameters);
    t.equal(problemsOf(withCommas), '', withCommas);
    t.notMatch(problemsOf(text), 'open', parameters);
    t.throws(() => parseFenceArg(text), { code: 2 }, parameters);
  }
});

test('both forms that the refusal prints work as typed into a shell', async (t) => {
  const cases = [
    ['ip=10.0.1.1 username=root', { ip: '10.0.1.1', username: 'root' }, { ip: '10.0.1.1 username=root' }],
    ['username=a ssl,x=1', { username: 'a', ssl: '1', x: '1' }, { username: 'a ssl', x: '1' }],
    ["plug=o'neil\\,$x ip=1", { plug: "o'neil,$x", ip: '1' }, { plug: "o'neil,$x ip=1" }],
    ['plug="a b" ip="1"', { plug: 'a b', ip: '1' }, { plug: '"a b" ip="1"' }],
    [
      `password_script=/${'long/'.repeat(20)}get ip=1`,
      { password_script: `/${'long/'.repeat(20)}get`, ip: '1' },
      { password_script: `/${'long/'.repeat(20)}get ip=1` },
    ],
  ] as const;
  for (const [parameters, ...readings] of cases) {
    const advised = advisedValues(`mn1=fence_x:${parameters}`).map((text) => parseFenceArg(text).params);
    t.strictSame(advised, readings, parameters);
  }
});

test('the refusal repeats no secret of another parameter', async (t) => {
  for (const other of [
    'password=open',
    'api_key=open',
    'open',
    'password_script=/x --token open',
    'x_script=/x pass=open',
    'password_script=/bin/echo open',
  ])
    t.match(problemsOf(`mn1=fence_x:${other},ip=1 username=root`), /^(?!.*open).*separate them/, other);
});

test('blanks around an equals sign or a comma are not part of a value', async (t) => {
  const file = join(t.testdir(), 'secret');
  writeFileSync(file, 'Secret1', { mode: 0o600 });
  t.same(parseFenceArg(`mn1=fence_x: ip = 10.0.1.1 , a= "x,y" ,b =' z ',community= @${file},password = @${file} `), {
    node: 'mn1',
    agent: 'fence_x',
    params: { ip: '10.0.1.1', a: 'x,y', b: ' z ', community: 'Secret1', password: 'Secret1' },
    secrets: ['community', 'password'],
  });
  t.match(problemsOf('mn1=fence_x:ip= '), /where key=value/);
});

test('a value that has blanks of its own stays one value', async (t) => {
  const values = [
    ['pcmk_host_list', 'mn1 mn2'],
    ['pcmk_host_map', 'mn1:1 mn2:2'],
    ['pcmk_host_map', 'mn1=1 mn2=2'],
    ['pcmk_host_map', 'mn1=1;mn2=2'],
    ['plug', 'Management node 1'],
    ['plug', 'xcat login'],
    ['password_script', '/root/get mn1 lanplus'],
    ['password_script', '/opt/xcat/bin/gettab key=ipmi passwd.password'],
    ['password_script', '/opt/xcat/bin/gettab key=ipmi username=root passwd.password'],
    ['password_script', '/usr/local/bin/bmcpw host=mn1'],
    ['password_script', '/usr/local/bin/bmcpw ip=10.0.1.1'],
    ['password_script', '/usr/local/bin/bmcpw method=vault token=bmc password=ipmi'],
    ['passwd_script', '/usr/bin/env VAULT_ADDR=https://vault /root/get'],
    ['snmp_priv_passwd_script', 'cd /root;KEY=priv ./get'],
    ['ipmitool_path', '/usr/bin/env LANG=C ipmitool'],
    ['ssh_options', '-4 -o Ciphers=aes128-ctr -oPort=22'],
    ['plug', 'mn1 SSL'],
    ['plug', 'mn1 ssl'],
    ['plug', 'mn1 env=prod'],
    ['username', 'Admin SSL'],
    ['filter', 'labels.role=xcat AND zone=a'],
    ['pcmk_host_map', 'mn1:1 mn_2=2'],
    ['pcmk_reboot_timeout', '90 s'],
    ['ssh_options', '-o StrictHostKeyChecking=no -o port=2222'],
    ['ssh_options', `-t '/bin/bash -c "env PS1=x bash"'`],
    ['password_script', '/root/get-password --vault host=mn1 field=bmc'],
  ];
  for (const [key, value] of values)
    t.same(parseFenceArg(`mn1=fence_x:${key}=${value},ip=1`).params, { [key]: value, ip: '1' }, value);
  t.same(parseFenceArg('mn1=fence_x:plug="a ip=1"').params, { plug: 'a ip=1' });
});

test('a password is not repeated, wherever the syntax error is', async (t) => {
  const texts = [
    'mn1=fence_x ip=1 password=open',
    'mn1 fence_x password=open',
    'mn1 = fence_x,password=open',
    'mn1=fence_x:lanplus password=open',
    'mn1=fence_x:password open',
    'mn1=fence_x:params ip=1 password=open',
    'mn1=fence_x:ip:1;password:open',
  ];
  for (const text of texts) {
    t.match(problemsOf(text), /^(?!.*open).*key=value/, text);
    t.throws(() => parseFenceArg(text), { message: /^(?!.*open)/ }, text);
  }
});

test('an accepted value with a blank and name= gets a warning that shows the commas', async (t) => {
  const cases = {
    'pcmk_host_map=mn1:1;mn2:2 switch=2': 'pcmk_host_map=…,switch=…',
    'pcmk_host_map=mn1:1 ; switch = 2': 'pcmk_host_map=…,switch=…',
    'pcmk_host_map="mn1:1;mn2:2" switch="2"': 'pcmk_host_map=…,switch=…',
    'pcmk_host_list=mn1 mn2 auth=md5\tverbose=1': 'pcmk_host_list=…,auth=…,verbose=…',
    'plug=3 hexadecimal-kg=1': 'plug=…,hexadecimal-kg=…',
    'ssh_options=-4 target=7': 'ssh_options=…,target=…',
  };
  for (const [parameters, form] of Object.entries(cases)) {
    const text = `all=fence_x:ip=10.0.1.9,${parameters}`;
    t.equal(problemsOf(text), '', parameters);
    t.match(missingCommaWarnings(text), [`if a comma is missing, write ${form}; if it is one value`], parameters);
  }
  t.equal(missingCommaWarnings('all=fence_x:plug=3 a=1,pcmk_host_list=mn1 b=2').length, 2, 'one for each value');
});

test('there is no such warning for a script, a quoted value, or blanks without name=', async (t) => {
  for (const parameters of [
    '',
    ':pcmk_host_map=mn1:1;mn2:2,switch=2',
    ':pcmk_host_map=mn1=1;mn2=2',
    ':pcmk_host_map= mn1=1;mn2=2',
    ':pcmk_host_map="mn1=1 mn2=2"',
    ':pcmk_host_list=mn1 mn2, switch = 2',
    ':password_script=/opt/xcat/bin/gettab key=ipmi passwd.password',
    ':passwd_script=/root/get host=mn1',
  ]) {
    t.equal(problemsOf(`all=fence_x${parameters}`), '', parameters);
    t.strictSame(missingCommaWarnings(`all=fence_x${parameters}`), [], parameters);
  }
});

test('the warning of a missing comma repeats no secret', async (t) => {
  for (const parameters of [
    'pcmk_host_map=mn1:1 apikey=open',
    'pcmk_host_map=mn1:1 secret=a open=b',
    'exec=/x --password open=',
  ])
    t.match(missingCommaWarnings(`mn1=fence_x:${parameters}`), [/^(?!.*open).*comma is missing/], parameters);
});

test('every parameter in which a stock fence agent takes a secret must come from a file', async (t) => {
  const secrets = 'api_token apikey community hexadecimal_kg hexadecimal-kg password secret_key snmp_priv_passwd token';
  for (const key of secrets.split(' ')) {
    t.match(problemsOf(`mn1=fence_x:${key}=0a1b`), `has a secret in ${key},`);
    t.equal(problemsOf(`mn1=fence_x:${key}=@/root/file`), '');
    t.equal(redact(`agent: ${key}=0a1b`), `agent: ${key}=***`);
  }
  t.match(problemsOf('mn1=fence_x:proxy=http://me:open@proxy:3128'), /has a secret in proxy,/);
  t.notMatch(problemsOf('mn1=fence_x:proxy=http://me:open@proxy ip=10.0.0.1'), 'open');
  for (const key of 'access_key key key_file key_value password_script tlskey token_file'.split(' '))
    t.equal(problemsOf(`mn1=fence_x:${key}=0a1b`), '');
  t.equal(problemsOf('mn1=fence_x:proxy=http://me@proxy:3128/a@b'), '');
});
