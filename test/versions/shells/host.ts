import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { outputFileSync } from 'fs-extra';
import { buildModel } from '../../../lib/cluster/configuration/model';
import { render } from '../../../lib/cluster/configuration/render';
import { drbdAgent } from '../../conformance/drbd-agent';
import { cibFile, type Edit, location, settled } from '../../conformance/takeover-cib';
import { sourceTree, templates, usual } from '../../unit/cluster/sources';

// A host on which pcs and crm work on a CIB file. This changes system directories, so it is only for use inside an image.

/** Installs xcatha, a pcs that uses the file, and a vi that changes a parameter of the fencing device. */
export function prepareHost(): void {
  execFileSync('cp', ['-a', join(sourceTree, 'build/root/usr'), '/']);
  const programs = {
    '/usr/local/bin/pcs': `#!/bin/sh\nexec /usr/sbin/pcs -f ${cibFile} "$@"\n`,
    // pcs keeps the file open, so it must be written in place.
    '/usr/local/bin/vi': '#!/bin/bash\ntext=$(sed s/unedited/edited-in-vi/ "$1") && echo "$text" >"$1"\n',
    '/usr/lib/ocf/resource.d/linbit/drbd': drbdAgent,
  };
  for (const [path, text] of Object.entries(programs)) outputFileSync(path, text, { mode: 0o755 });
}

/** Runs a command line as root would type it on mn1, without EDITOR. Returns its exit code and all of its output. */
function attempt(line: string, input = ''): { code: number | null; output: string } {
  const env = { PATH: '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', HOME: '/root', CIB_file: cibFile };
  const args = ['--uts', 'bash', '-c', `hostname mn1 && ${line}`];
  const { status, stdout, stderr } = spawnSync('unshare', args, { env, input, encoding: 'utf8' });
  return { code: status, output: stdout + stderr };
}

/** Like `attempt`, but throws if the command fails. */
export function type(line: string, input = ''): string {
  const { code, output } = attempt(line, input);
  if (code !== 0) throw new Error(`${line}: exit code ${code}: ${output}`);
  return output;
}

/** Like `type`, at a terminal. */
export function typeAtTerminal(line: string): string {
  const program =
    'import os, subprocess, sys; sys.exit(subprocess.call(sys.stdin.read(), shell=True, stdin=os.openpty()[1]))';
  return type(`TERM=dumb python3 -c '${program}'`, line);
}

/** The change that a command makes to a CIB. */
export function editBy(line: string): Edit {
  return (cib) => {
    writeFileSync(cibFile, cib);
    type(line);
    return readFileSync(cibFile, 'utf8');
  };
}

/** Two online nodes and a fencing device, in the newest schema of the installed Pacemaker. */
export function emptyPair(): string {
  const state = 'in_ccm="true" crmd="online" join="member" expected="member"';
  const nodes = ['id="1" uname="mn1"', 'id="2" uname="mn2"'];
  const device = `<primitive id="fence-mn1" class="stonith" type="fence_xcatha">
    <instance_attributes id="fence-parameters">
      <nvpair id="fence-hosts" name="pcmk_host_list" value="unedited"/>
      <nvpair id="fence-ip" name="ip" value="${usual.ip}"/>
    </instance_attributes>
  </primitive>`;
  return type('cibadmin --empty')
    .replace('<cib ', '<cib have-quorum="1" dc-uuid="1" ')
    .replace('<nodes/>', `<nodes>${nodes.map((node) => `<node ${node}/>`).join('')}</nodes>`)
    .replace('<resources/>', `<resources>${device}</resources>`)
    .replace('<status/>', `<status>${nodes.map((node) => `<node_state ${node} ${state}/>`).join('')}</status>`);
}

/** The same pair with the management node running on mn1, where the constraint `home` keeps it. */
export function runningPair(): string {
  writeFileSync(cibFile, emptyPair());
  type('cibadmin --modify --allow-create --xml-pipe', render(buildModel(usual), 'cib', templates));
  return settled(location('home', 'g-xcat', '50', 'mn1')(readFileSync(cibFile, 'utf8')));
}

/** Whether the CIB file has a match for an XPath. */
export function cibHas(xpath: string): boolean {
  const noSuchObject = 105;
  const { code, output } = attempt(`cibadmin --query --xpath '${xpath}'`);
  if (code !== 0 && code !== noSuchObject) throw new Error(`${xpath}: ${output}`);
  return code === 0;
}
