import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import {
  exposedSecretWarnings,
  fenceProblems,
  parseFenceArg,
  strippedValueWarnings,
} from '../../../../lib/cluster/fencing/request';
import { Failure } from '../../../../lib/ocf/failure';

const problemsOf = (...fences: string[]) => fenceProblems({ fences }).join('\n');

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
    t.throws(() => parseFenceArg(text), Failure, text);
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
  t.throws(read('absent'), { message: /cannot be read/ });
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

test('secrets that release 3e3a6b7 accepted on the command line are accepted, with a warning', async (t) => {
  const text = 'mn1=fence_x:ip=1,community=private,api_key=abc';
  t.match(parseFenceArg(text), {
    params: { community: 'private', api_key: 'abc' },
    secrets: ['community', 'api_key'],
  });
  t.match(exposedSecretWarnings(text), [/other users may see community:/, /other users may see api_key:/]);
  t.notMatch(exposedSecretWarnings(text).join(), /private|abc/);
  t.same(exposedSecretWarnings('mn1=fence_x:community=@/root/community,password_script=/root/get'), []);
});
