import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { agent } from '../../../../agents/xcat-db';
import { Deadline } from '../../../../lib/ocf/deadline';
import { noLog } from '../../../../lib/ocf/log';
import { databaseFor } from '../../../../lib/resources/database/engines';
import {
  identify,
  nameOf,
  type Recording,
  recordingsDirectory,
  type Subject,
  subjects,
} from '../../../versions/answers/recording';
import { machine, type Program } from '../../agents/machine';
import { sourceTree } from '../../support';
import { mockServer } from './postgresql/mock-server';

// xcat-db runs against what real servers have answered. test/versions/answers/record.ts writes the recordings.

const healthy = { code: 0, reason: /^$/ };
const degraded = (id: string) => ({ code: 190, reason: new RegExp(`^\\[${id}\\] `) });
const failed = (id: string) => ({ code: 1, reason: new RegExp(`^\\[${id}\\] `) });
const mistake = (state: string) => ({ code: 190, reason: new RegExp(`^\\[db-config\\] /etc/\\S+:2: .+ ${state}$`) });

/** What the deep monitor returns, whatever the version and the language. */
const common = {
  healthy,
  'without TLS': healthy,
  'wrong password': degraded('db-access'),
  'unknown database': degraded('db-access'),
  'refused host': degraded('db-access'),
  'locked account': degraded('db-access'),
  'no privilege': degraded('db-access'),
  'limit of the account': degraded('db-connections'),
  'only reserved connections': degraded('db-connections'),
  'no free connection': degraded('db-connections'),
  // A replayed query is cancelled at once, before the monitor would look for the holder.
  lock: degraded('db-(busy|locked)'),
  'no table': degraded('db-tables'),
  'damaged data': failed('db-silent'),
  'closed port': failed('db-silent'),
  'mistyped name': mistake('still runs'),
  'mistyped value': mistake('still runs'),
  'mistyped syntax': mistake('still runs'),
  'mistyped name, at a start': mistake('is down'),
  'mistyped value, at a start': mistake('is down'),
  'mistyped syntax, at a start': mistake('is down'),
};

const expectations = {
  mariadb: { ...common, 'expired password': degraded('db-access') },
  postgresql: {
    ...common,
    'rejecting rule': degraded('db-access'),
    recovery: degraded('db-starting'),
    shutdown: degraded('db-starting'),
    'mistyped rule': mistake('still runs'),
    'mistyped rule, at a start': mistake('is down'),
    'file missing on this host, at a start': failed('db-down'),
  },
};

function installation({ engine, version }: Subject, port: number) {
  if (engine === 'mariadb') {
    const files = {
      '/etc/xcat/cfgloc': `mysql:dbname=xcatdb;host=127.0.0.1;port=${port}|xcatadmin|secret`,
      '/var/lib/mysql/mysql/user.frm': '',
      '/usr/bin/mariadb': '',
    };
    return { files, unit: 'mariadb', program: '/usr/sbin/mariadbd' };
  }
  const files = {
    '/etc/xcat/cfgloc': `Pg:dbname=xcatdb;host=127.0.0.1;port=${port}|xcatadm|secret`,
    [`/var/lib/postgresql/${version}/main/PG_VERSION`]: version,
    [`/usr/lib/postgresql/${version}/bin/psql`]: '',
    '/usr/bin/pg_lsclusters': '',
  };
  return { files, unit: `postgresql@${version}-main`, program: `/usr/lib/postgresql/${version}/bin/postgres` };
}

/** A node whose programs replay the recording. */
async function node(t: Test, subject: Subject, { commands, situations }: Recording) {
  const { engine, version } = subject;
  let situation = situations.healthy;
  const port = await mockServer(t, (socket) => socket.end());
  const { files, unit, program } = installation(subject, port);
  const asked = {};
  const replay =
    (name: string): Program =>
    (args) => {
      const { question, command } = identify(name, args);
      if (question in commands) asked[question] = command;
      return situation.answers[question] ?? { code: 1 };
    };
  const mn1 = machine(t, {
    files: { ...files, [program]: '' },
    units: { [unit]: { processes: [program] } },
    programs: {
      ...Object.fromEntries(['psql', 'setpriv', 'postgres', 'mariadb', 'mariadbd'].map((name) => [name, replay(name)])),
      perl: () => `${version}\tmain\t${port}\t/var/lib/postgresql/${version}/main\n`,
      journalctl: () => JSON.stringify({ MESSAGE: situation.log }),
      grep: (args) => (/max.conections|work.mem|max.allowed.packet/.test(args.join()) ? '/etc/site.conf:2:' : ''),
      ls: () => '',
      'pg-login': () => JSON.stringify(situation.login),
    },
  });
  const parameters = { database: engine, statement_timeout: '2s' };
  t.match(await mn1.run(agent, 'start', parameters), healthy);

  const monitor = async (name: string) => {
    situation = situations[name];
    if (situation.log === undefined) return mn1.run(agent, 'monitor', parameters, 10);
    mn1.systemd.end(unit);
    const result = await mn1.run(agent, 'monitor', parameters);
    situation = situations.healthy;
    await mn1.run(agent, 'start', parameters);
    return result;
  };
  return { monitor, asked };
}

for (const subject of subjects) {
  test(`the answers of ${nameOf(subject)}`, async (t) => {
    const file = join(sourceTree, recordingsDirectory, `${nameOf(subject)}.json`);
    const recording: Recording = JSON.parse(readFileSync(file, 'utf8'));
    t.ok(recording.version.startsWith(`${subject.version}.`), 'the version');
    const isEnglish = /denied/.test(recording.situations['no privilege'].answers.site.stderr);
    t.equal(isEnglish, subject.locale === undefined, 'the language');

    const { monitor, asked } = await node(t, subject, recording);
    for (const [name, expected] of Object.entries(expectations[subject.engine])) {
      t.match(await monitor(name), expected, name);
    }

    await monitor('lock');
    const context = { deadline: Deadline.in(60_000), log: noLog, statementTimeoutMs: 2000 };
    const holder = { id: 'db-locked', message: /^idle session of (root|postgres) holds a lock; run: / };
    t.match(await databaseFor(subject.engine).whyWaiting(context), holder, 'the holder of the lock');
    t.strictSame(asked, recording.commands, 'the commands are those of the recording; otherwise record again');
  });
}
