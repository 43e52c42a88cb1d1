import { spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { outputFileSync } from 'fs-extra';
import { type Test, test } from 'tap';
import { xcatCommands } from '../../lib/xcat/commands';
import { compare, dismissals } from '../xcat-names/compare';
import { isHandled } from '../xcat-names/handled';
import { kinds, readNames } from '../xcat-names/read';
import { sourceTree } from './support';

// `make test-xcat-names` reads a real xCAT. Here it reads a small imitation, which has each form of code that the reader knows.

const perl = 'opt/xcat/lib/perl';
const plugin = (table: string, rest = '') =>
  `sub handled_commands\n{\n    ${table}\n}\n\nsub process_request {\n${rest}\n}\n1;\n`;

const schema = ({ tables = '', columns = '', keys = '', methods = '' } = {}) => `%tabspec = (
    noderes => {
        cols => [qw(node xcatmaster netboot
            tftpdir ${columns} disable)],
        descriptions => {
            netboot => 'One of these:

                Arch     OS     valid netboot options
                x86      any    pxe, xnba (old)${methods}
                ppc64    any    grub2-http
',
        },
    },
    site => {
        cols => [qw(key value)],
        descriptions => {
            key => "The keys\\n" .
" master:  Where the nodes go.\\n" .
"          Note: this line goes on with the same key.\\n" .${keys}
" timezone :  Their zone.\\n",
            value => 'Its value',
        },
    },${tables}
);`;

const knownFiles = {
  [`${perl}/xCAT/Schema.pm`]: schema(),
  [`${perl}/xCAT/Utils.pm`]: `sub servicemap {\n    my %names = (\n "dhcp" => [ "dhcpd", 'isc-dhcp-server' ],\n "syslog" => ["rsyslog"],\n);\n}`,
  [`${perl}/xCAT_plugin/AAsn.pm`]: plugin('return;', 'xCAT::Utils->startservice("dhcp");'),
  [`${perl}/xCAT_plugin/pxe.pm`]: plugin("return { nodeset => 'noderes:netboot' };"),
  [`${perl}/xCAT_plugin/tabutils.pm`]: plugin(
    `return { ${[...xcatCommands.keys()].map((name) => `${name} => 'tabutils'`).join(', ')} };`,
  ),
  'opt/xcat/sbin/chtab': '#!/usr/bin/perl\n',
  'lib/systemd/system/xcatd.service': '',
};

function treeWith(t: Test, files: Readonly<Record<string, string>> = {}): string {
  const tree = t.testdir();
  for (const [file, text] of Object.entries({ ...knownFiles, ...files })) outputFileSync(join(tree, file), text);
  return tree;
}

/** Each failure as `kind: name`. */
function unknownNames(t: Test, files: Readonly<Record<string, string>>): string[] {
  return compare(readNames(treeWith(t, files))).failures.map((line) => line.replace(/ is neither .*/, ''));
}

const inProgram = (code: string) => ({ 'opt/xcat/sbin/chtab': code });
const inSchema = (parts: object) => ({ [`${perl}/xCAT/Schema.pm`]: schema(parts) });

test('the names of each kind are read, and those that xcatha knows pass', async (t) => {
  const found = readNames(treeWith(t));
  const { commands, ...others } = found;
  t.strictSame([...commands.keys()].sort(), [...xcatCommands.keys(), 'chtab'].sort());
  t.strictSame(
    Object.entries(others).map(([kind, names]) => `${kind}: ${[...names.keys()].sort().join(' ')}`),
    [
      'plugins: AAsn pxe tabutils',
      'bootMethods: grub2-http pxe xnba',
      'columns: noderes.disable noderes.netboot noderes.node noderes.tftpdir noderes.xcatmaster site.key site.value',
      'siteKeys: master timezone',
      'units: xcatd',
      'startedUnits: dhcpd isc-dhcp-server rsyslog',
    ],
  );
  t.strictSame(compare(found).failures, []);
});

test('a new name of any kind fails', async (t) => {
  const cases = [
    [{ [`${perl}/xCAT_plugin/novel.pm`]: plugin("return { makedns => 'novel' };") }, 'plugins: novel'],
    [
      { [`${perl}/xCAT_plugin/novel.pm`]: plugin("return { nodeset => 'noderes:netboot' };") },
      'plugins: novel',
      'bootMethods: novel',
    ],
    [{ [`${perl}/xCAT_plugin/dhcp.pm`]: plugin(`return { "novel" => 'dhcp' };`) }, 'commands: novel'],
    [{ [`${perl}/xCAT_plugin/dhcp.pm`]: `my $name = "novel";\n${plugin("{ $name => 'dhcp' }")}` }, 'commands: novel'],
    [{ 'opt/xcat/bin/novel': '' }, 'commands: novel'],
    [inSchema({ methods: ', novel-http' }), 'bootMethods: novel-http'],
    [inProgram("if ($row->{netboot} eq 'novel') {}"), 'bootMethods: novel'],
    [inSchema({ columns: 'novel' }), 'columns: noderes.novel'],
    [inSchema({ tables: '\n novel => { cols => [qw(node xcatmaster)] },' }), 'columns: novel.xcatmaster'],
    [inSchema({ keys: '\n" novel:  New.\\n" .' }), 'siteKeys: novel'],
    [inProgram('xCAT::TableUtils->get_site_attribute("novel")'), 'siteKeys: novel'],
    [inProgram('print $::XCATSITEVALS{novel}'), 'siteKeys: novel'],
    [inProgram("$table->getAttribs({ key => 'novel' }, 'value')"), 'siteKeys: novel'],
    [inProgram("$sitetab->setAttribs({ key => 'novel' }, { value => 1 })"), 'siteKeys: novel'],
    [inProgram('system("chtab key=novel site.value=1")'), 'siteKeys: novel'],
    [{ [`${perl}/xCAT_plugin/ddns.pm`]: plugin("return { makedns => 'site:novel' };") }, 'siteKeys: novel'],
    [{ 'opt/xcat/share/xcat/install/os/a.tmpl': '#TABLE:site:key=novel:value#' }, 'siteKeys: novel'],
    [{ 'usr/lib/systemd/system/novel.service': '' }, 'units: novel'],
    [{ 'lib/systemd/system/xcatd.socket': '' }, 'units: xcatd.socket'],
    [inProgram("xCAT::Utils->restartservice('novel')"), 'startedUnits: novel'],
    [inProgram('`systemctl enable --now novel.service`'), 'startedUnits: novel'],
    [inProgram('system("service novel start")'), 'startedUnits: novel'],
    [inProgram('xCAT::Utils->startservice($unit)'), 'startedUnits: chtab:$unit'],
    [{ [`${perl}/xCAT/Utils.pm`]: `sub servicemap {\n my %names = ("dhcp" => ["novel"]);\n}` }, 'startedUnits: novel'],
  ] as const;
  for (const [files, ...expected] of cases) t.strictSame(unknownNames(t, files), expected, Object.values(files)[0]);
});

test('a name in a comment or in the documentation does not count', async (t) => {
  const code = '  # startservice("novel");\n\n=head1 Example\n\n  get_site_attribute("novel")\n\n=cut\n';
  t.strictSame(unknownNames(t, inProgram(code)), []);
});

test('a command that xCAT no longer has fails', async (t) => {
  const file = `${perl}/xCAT_plugin/tabutils.pm`;
  t.strictSame(unknownNames(t, { [file]: knownFiles[file].replace("imgimport => 'tabutils', ", '') }), [
    'commands: imgimport is in lib/xcat/commands.ts, but not in this xCAT',
  ]);
});

test('code that the reader does not understand fails, instead of having no names', async (t) => {
  const read = (files) => () => readNames(treeWith(t, files));
  const dhcp = `${perl}/xCAT_plugin/dhcp.pm`;
  t.throws(read({ [dhcp]: plugin('return \\%commands;') }), /cannot read the commands of .*dhcp\.pm/);
  t.throws(read({ [dhcp]: plugin("return { $unset => 'dhcp' };") }), /cannot read the commands/);
  t.throws(read({ [dhcp]: '1;' }), /has no function handled_commands/);
  t.throws(read(inSchema({ tables: "\n novel => { cols => ['node'] }," })), /cannot read every table/);
  t.throws(read({ [`${perl}/xCAT/Utils.pm`]: '1;' }), /cannot read the map of services/);
  const tree = treeWith(t);
  rmSync(join(tree, 'lib'), { recursive: true });
  t.strictSame(compare(readNames(tree)).failures, ['units: none were found']);
});

test('the program lists what is not handled, and fails only for an unknown name or without a tree', async (t) => {
  const run = (tree: string) =>
    spawnSync(process.execPath, [join(sourceTree, 'build/js/test/xcat-names/main.js'), tree], { encoding: 'utf8' });
  const admitted = inProgram("get_site_attribute('vsftp')");
  t.match(run(treeWith(t, admitted)), { status: 0, stdout: /^# vsftp: Not handled.*\n\d+ passed, 0 failed\n$/ });
  t.match(run(treeWith(t, { 'opt/xcat/bin/novel': '' })), {
    status: 1,
    stdout: /^not ok - commands: novel .*\(opt\/xcat\/bin\/novel\)\n.*\n\d+ passed, 1 failed\n$/,
  });
  t.match(run(''), { status: 1, stderr: 'LAB_XCAT=' });
  t.match(run(t.testdir()), { status: 1, stderr: 'the tree has no' });
});

test('no name is dismissed twice, or although a table has it', async (t) => {
  for (const kind of kinds) {
    const names = dismissals(kind).map(([name]) => name);
    t.strictSame(
      names.filter((name, index) => names.indexOf(name) !== index || isHandled[kind](name)),
      [],
      kind,
    );
  }
});
