import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { errorLine } from '../../../../lib/host/programs/error-line';
import { type CommandResult, failureCause, failureText } from '../../../../lib/host/programs/run';
import { type JournalLine, journalError, parseJournal } from '../../../../lib/host/programs/unit-log';
import { redact } from '../../../../lib/ocf/secrets';
import { sourceTree } from '../../support';

// The files in recorded/ come from the real programs on Debian 12 and from xCAT 2. Every secret in them contains "TopSecret".

function recorded(file: string): string {
  return readFileSync(join(sourceTree, 'test/unit/host/recorded', file), 'utf8');
}

function failedCommand(name: string): CommandResult {
  const [, stdout = '', stderr = ''] = recorded(`${name}.output`).split(/^--- std(?:out|err)\n/m);
  return { command: name, code: 1, stdout, stderr, timedOut: false, missing: false };
}

/** Each line of `text` is "PID PRIORITY MESSAGE". */
function journal(text: string): JournalLine[] {
  const entries = [...text.matchAll(/^(\d+) (\d) ?(.*)$/gm)];
  return parseJournal(
    entries.map(([, _PID, PRIORITY, MESSAGE]) => JSON.stringify({ _PID, PRIORITY, MESSAGE })).join('\n'),
  );
}

const noSubnet = 'No subnet declaration for eth0 (10.88.0.1); Not configured to listen on any interfaces!';

const commandErrors: Readonly<Record<string, RegExp | string>> = {
  'mariadb-no-rights': /^ERROR 1227 .* you need \(at least one of\) the CREATE USER privilege\(s\) for this operation$/,
  'mariadb-syntax': /^ERROR 1064 .* near \*\*\*$/,
  'perl-dbi': /^DBI connect.* failed: Access denied for user 'xcatadmin'@'localhost' \(using password: YES\)/,
  'psql-notice': /^ERROR: unrecognized role option "b"$/,
  'psql-password': /^psql: error: [^;]* FATAL: password authentication failed for user "xcatadm"$/,
  'psql-refused': /^psql: error: .* Connection refused$/,
  'initdb-not-empty': /^initdb: error: .* exists but is not empty$/,
  'sqlite3-damaged': /file is not a database/,
  'dhcpd-no-subnet': noSubnet,
  'rsync-full': /^rsync: \[receiver\] write failed on "\S+": No space left on device \(28\)$/,
  'rsync-missing': /^rsync: \[sender\] change_dir "\/nowhere" failed: No such file or directory \(2\)$/,
  'mount-missing': /^mount: \/mnt: special device \/nowhere does not exist\.$/,
  'crm-agent': /^ERROR: ocf:xcat:nothing: got no meta-data.*no such resource agent$/,
  'crm-syntax': /^ERROR: 1: syntax in primitive: .*Unknown command near <primitiv>/,
  'pcs-parameter': /^Error: invalid resource option 'ipp'.*; Error: required resource option 'ip' is missing/,
  'pcs-usage': /^Usage: pcs resource \.\.\.$/,
  'cibadmin-schema': /^Call failed: Update does not conform to the configured schema$/,
  'cibadmin-down': /^Could not connect to the CIB: Transport endpoint is not connected$/,
  'xcat-chtab': /^DBD::SQLite::db prepare failed: table site has no column named nocolumn/,
  'xcat-makedhcp': /^Error: \[xcatmn\]: dhcp server is not running/,
  'xcat-makedns': /^Error: \[xcatmn\]: failed to start named\.$/,
  'xcat-down': /^Connection failure: .*Connection refused/,
};

const unitErrors: Readonly<Record<string, RegExp | string>> = {
  'dhcpd-no-subnet': noSubnet,
  'dhcpd-syntax': /^\/etc\/dhcp\/dhcpd\.conf line 2: semicolon expected\.$/,
  'dhcpd-secret': /^\/etc\/dhcp\/dhcpd\.conf line 3: stuff after base64/,
  'dhcpd-no-leases': /Can't open lease database \S+ No such file or directory/,
  'named-syntax': /^\/etc\/bind\/named\.conf:3: missing ';' before 'allow-recursion'$/,
  'named-directory': /^directory '\/var\/nowhere' is not writable/,
  'kea-syntax': /^ERROR DHCP4_CONFIG_LOAD_FAIL [^;]*:1\.27: syntax error, unexpected \}, expecting \]$/,
  'apache-syntax': /^AH00526: Syntax error on line 1 of \S+ Invalid command 'Alais'/,
  'apache-port': /^\(98\)Address already in use: .*:80$/,
  'mariadb-port': /^\[ERROR\] Can't start server: .* Address already in use/,
  'mariadb-option': /^\[ERROR\] \S+ unknown variable 'max_conections=5'$/,
  'postgresql-option': /^LOG: unrecognized configuration parameter "max_conections" in file/,
  'postgresql-no-wal': /^FATAL: required WAL directory "pg_wal" does not exist$/,
  'xcatd-port': /^xcatd failed to start: Unable to perform socket takeover from existing xCAT instance$/,
};

const unwanted = /TopSecret|Copyright|-----|\x1b|\n/;

test('the error of a failed command is quoted, without banners and secrets', async (t) => {
  for (const [name, expected] of Object.entries(commandErrors)) {
    const text = failureText(failedCommand(name));
    t.match(text.replace(`${name} ended with 1: `, ''), expected, name);
    t.notMatch(text, unwanted, name);
  }
});

test('the error in the journal of a failed unit is quoted, without banners and secrets', async (t) => {
  for (const [name, expected] of Object.entries(unitErrors)) {
    const text = journalError(journal(recorded(`${name}.journal`)));
    t.match(text, expected, name);
    t.notMatch(text, unwanted, name);
  }
});

test('standard output is quoted if it explains more than standard error', async (t) => {
  t.equal(errorLine('Warning: no dynamic range', 'Error: no such network\ndone'), 'Error: no such network');
  t.equal(errorLine('one\ntwo', 'progress'), 'two');
  t.equal(errorLine('', ''), '');
});

test('the exception line of a Python traceback is quoted', async (t) => {
  const traceback = 'Traceback (most recent call last):\n  File "/usr/sbin/crm", line 4\n    raise error\nKeyError: 7';
  t.equal(errorLine(traceback), 'KeyError: 7');
});

test('data that a killed command has printed is not quoted', async (t) => {
  const killed = { command: 'tabdump passwd', code: undefined, stderr: '', timedOut: true, missing: false };
  const outputs = [
    '#key,username,password\n"system","root","TopSecret"',
    'system\x1froot\x1fTopSecret\x1e',
    '<nvpair value="TopSecret"/>',
  ];
  for (const stdout of outputs) t.equal(failureText({ ...killed, stdout }), 'tabdump passwd timed out');
  t.equal(failureCause({ ...killed, stdout: '' }), 'it timed out');
});

test('secrets are masked, and the words around them stay', async (t) => {
  const cases: readonly (readonly [string, string])[] = [
    ['pcs stonith create f passwd=TopSecret ip=bmc', 'pcs stonith create f passwd=*** ip=bmc'],
    ["pcs 'passwd=Top Secret' ip=bmc", "pcs 'passwd=***' ip=bmc"],
    ['bad snmp_priv_passwd="Top Secret" here', 'bad snmp_priv_passwd=*** here'],
    ['element nvpair name="password" value="TopSecret" is wrong', 'element nvpair name="password" value=*** is wrong'],
    ['near { "password": "TopSecret" }', 'near { "password": *** }'],
    ['bad key: secret "TopSecret";', 'bad key: secret ***;'],
    [`ERROR: syntax error at or near "'TopSecret'"`, 'ERROR: syntax error at or near ***'],
    ["CREATE ROLE a LOGIN PASSWORD 'TopSecret'", 'CREATE ROLE a LOGIN PASSWORD ***'],
    ['bad Pg:dbname=xcatdb;host=mn|xcatadm|TopSecret given', 'bad Pg:dbname=xcatdb;host=mn|xcatadm|*** given'],
    ['cannot fetch https://me:TopSecret@repo/x', 'cannot fetch https://me:***@repo/x'],
  ];
  for (const [line, masked] of cases) t.equal(redact(line), masked);
  const command = { ...failedCommand('pcs-usage'), command: 'pcs password=TopSecret' };
  t.notMatch(failureText(command), 'TopSecret');
});

const failed = "1 4 x.service: Failed with result 'exit-code'.";

test("only journal entries since the unit's last start are quoted", async (t) => {
  for (const verb of ['Starting', 'Started']) {
    const lines = [`1 6 ${verb} x`, '7 3 old error', failed, `1 6 ${verb} x`, '8 3 new error', failed];
    t.equal(journalError(journal(lines.join('\n'))), 'new error', verb);
  }
});

test('an automatic restart that is under way does not hide the error', async (t) => {
  const lines = [
    '1 6 Starting x',
    '7 3 bad zone',
    failed,
    '1 6 x.service: Scheduled restart job',
    '1 6 Starting x',
    '8 6 hello',
  ];
  t.equal(journalError(journal(lines.join('\n'))), 'bad zone');
});

test('entries from before the given time are left out', async (t) => {
  const entries = [1000, 3000].map((ms) => JSON.stringify({ MESSAGE: `at ${ms}`, __REALTIME_TIMESTAMP: `${ms}000` }));
  t.strictSame(
    parseJournal(entries.join('\n'), 2000).map(({ text }) => text),
    ['at 3000'],
  );
});

test("systemd's message about a killed daemon is quoted", async (t) => {
  const killed = 'x.service: Main process exited, code=killed, status=9/KILL';
  t.equal(journalError(journal(`7 6 ready\n1 4 ${killed}`)), `${killed}; ready`);
  t.equal(journalError(journal(`7 3 bad query\n1 4 ${killed}`)), `${killed}; bad query`);
});

test('an error that a daemon has survived is not given as the cause of its end', async (t) => {
  const killed = 'xcatd.service: Main process exited, code=killed, status=9/KILL';
  const [starting, started] = ['1 6 Starting xcatd.service...', '1 6 Started xcatd.service.'];
  const tftp = [
    '8 3 cannot bind to local IPv4 socket: Address already in use',
    '7 3 ERROR: Can not execute command /usr/sbin/in.tftpd -v -l -s /tftpboot -m /etc/tftpmapfile4xcat.conf.',
  ];
  const cause = (...lines: string[]) => journalError(journal(lines.join('\n')));
  t.equal(cause(starting, ...tftp, started, `1 4 ${killed}`), killed);
  t.equal(cause(starting, started, ...tftp, `1 4 ${killed}`), killed);
  t.equal(cause(starting, '7 3 cannot load a plugin', started, `1 4 ${killed}`), killed);
  t.equal(cause(starting, ...tftp, '7 3 cannot fork', failed), 'cannot fork');
  t.equal(cause(starting, '7 3 cannot fork', started, failed), 'cannot fork', 'a daemon may end just after it forks');
  t.match(cause(starting, tftp[0], failed), /^cannot bind/, "for the service tftp, in.tftpd's error is the cause");
});

test("a daemon's own log file is quoted if the journal has no error", async (t) => {
  const logFile = 'FATAL:  the database system is starting up\nPANIC:  could not locate a valid checkpoint record';
  t.equal(
    journalError(journal(`7 6 LOG:  redirecting log output\n${failed}`), logFile),
    'PANIC: could not locate a valid checkpoint record',
  );
});

test("without any other line, systemd's result is quoted", async (t) => {
  t.equal(journalError(journal(`7 6 old\n1 6 Starting x\n${failed}`)), failed.slice(4));
});

const expired =
  '1 6 x.service: Service RestartSec=1s expired, scheduling restart.\n1 6 x.service: Scheduled restart job';

test("systemd's routine lines are not quoted as the cause, in the wording of any version", async (t) => {
  const exited = 'x.service: Main process exited, code=dumped, status=11/SEGV';
  const routine = [
    '1 6 Reloading DNS.\n1 6 Reloaded DNS.',
    '1 6 x.service: Triggering OnFailure= dependencies.',
    '1 6 x.service: A wording of the future.',
    '1 4 x.service: Found left-over process 12 (x)\n1 4 This usually indicates unclean termination of a previous run',
  ];
  for (const lines of routine) t.equal(journalError(journal(`${lines}\n1 4 ${exited}\n${failed}\n${expired}`)), exited);
  const control = '1 5 x.service: Control process exited, code=exited status=1';
  t.equal(journalError(journal(`7 6 last words\n${control}\n${failed}\n${expired}`)), 'last words');
  t.equal(journalError(journal(`${control}\n${failed}\n${expired}`)), failed.slice(4));
  t.equal(journalError(journal(`7 6 shutting down\n1 6 x.service: Succeeded.\n${expired}`)), 'shutting down');
});

test('a line of systemd with the priority "info" is quoted if it is an error, or if nothing else explains the end', async (t) => {
  const pidFile = "x.service: Can't open PID file /run/x.pid (yet?) after start: No such file or directory";
  t.equal(journalError(journal(`1 6 ${pidFile}\n${failed}`)), pidFile);
  for (const end of ['x.service: Succeeded.', "x.service: Skipped due to 'exec-condition'."])
    t.equal(journalError(journal(`1 6 ${end}\n${expired}`)), end);
});
