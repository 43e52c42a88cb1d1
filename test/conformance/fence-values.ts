import fc from 'fast-check';
import type { Test } from 'tap';
import { buildModel } from '../../lib/cluster/configuration/model';
import { type Format, formats, render, valueProblem } from '../../lib/cluster/configuration/render';
import { parseCib } from '../../lib/pacemaker/cib';
import { deviceOf, readFencing } from '../../lib/pacemaker/fencing/topology';
import type { Lab, LabNode } from '../lab';
import { templates, usual } from '../unit/cluster/sources';
import { freshCib, load, nodeTemplates, onFile, registrar } from './cluster-node';

/** One load takes seconds, so each carries many values, as the parameters of one device. */
const perLoad = 300;

const syntax = [...` "'\\&<>#$%;,=@{}\`\t`, 'a', 'ü', '€', '😀', '&amp;', '&#252;', '{{', 'op', 'meta', '#default'];
const value = fc.oneof(
  fc.string({ minLength: 1, unit: 'grapheme-ascii' }),
  fc.string({ minLength: 1, unit: 'binary' }),
  { weight: 3, arbitrary: fc.string({ minLength: 1, maxLength: 5, unit: fc.constantFrom(...syntax) }) },
);

/** Values through the real crm, pcs and cibadmin, and fencing devices that only their agents' meta-data describes. */
export async function testFenceValues(t: Test, lab: Lab): Promise<void> {
  const node = lab.node('mn1');
  await installAgent(node, 'fence_many', 'automatic="0"');
  await installAgent(node, 'fence_disk', 'automatic="1" on_target="1"');

  for (const format of formats) {
    await t.test(`any value arrives intact through ${format}, or is refused`, async (t) => {
      const arrives = fc.property(fc.array(value, { minLength: perLoad, maxLength: perLoad }), async (values) => {
        const accepted = values.filter((one) => valueProblem(modelWith([one]), format) === undefined);
        const stored = await storedValues(node, format, accepted);
        t.same(
          accepted.filter((one, at) => stored[`p${at}`] !== one),
          [],
        );
        t.same(
          values.filter((one) => /^[ -~]+$/.test(one) && !/\\("|$)|^#default$/.test(one) && !accepted.includes(one)),
          [],
          'printable ASCII is accepted',
        );
      });
      await fc.assert(arrives, { seed: 20261225, numRuns: 1, endOnFailure: true });
    });
  }

  await t.test("the set-up avoids crm for a value that it would alter, and adapts the site's devices", async (t) => {
    const cibFile = await freshCib(node, 'values-registered');
    const timeout = ['--resource', 'fence-mn1', '--set-parameter', 'pcmk_reboot_timeout', '--parameter-value', '3min'];
    await onFile(node, cibFile, ['crm_resource', ...timeout]);
    const fences = [{ node: 'all', agent: 'fence_disk', params: { p0: 'Grüße1' } }];
    const job = { request: { options: usual, fences, templates: nodeTemplates }, cibFile, backups: '/root/backups' };
    t.match(await registrar(node, { action: 'register', ...job }), { changed: true, plan: { shell: 'cibadmin' } });
    const fencing = await fencingOf(node, cibFile);
    t.match(deviceOf(fencing, 'fence-all'), { params: { p0: 'Grüße1' }, providesUnfencing: true });
    t.match(deviceOf(fencing, 'fence-mn1')?.params, { pcmk_off_timeout: '3min', pcmk_host_list: 'mn1' });
    await registrar(node, { action: 'unregister', cibFile, backups: '/root/backups' });
    t.equal(deviceOf(await fencingOf(node, cibFile), 'fence-mn1')?.params.pcmk_off_timeout, undefined);
  });
}

function modelWith(values: readonly string[]) {
  const params = Object.fromEntries(values.map((one, at) => [`p${at}`, one]));
  // Secrets take another way through pcs.
  const secrets = Object.keys(params).filter((_name, at) => at % 10 === 0);
  return buildModel(usual, { fences: [{ node: 'all', agent: 'fence_many', params, secrets }] });
}

async function storedValues(node: LabNode, format: Format, values: readonly string[]) {
  const file = await freshCib(node, `values-${format}`);
  await load(node, format, render(modelWith(values), format, templates), file);
  return deviceOf(await fencingOf(node, file), 'fence-all')?.params ?? {};
}

async function fencingOf(node: LabNode, file: string) {
  return readFencing(await parseCib(await onFile(node, file, ['cibadmin', '--query'])));
}

/** A fence agent that has only meta-data. */
async function installAgent(node: LabNode, name: string, on: string) {
  const parameter = (at: number) => `<parameter name="p${at}"><content type="string"/></parameter>`;
  const parameters = Array.from({ length: perLoad }, (_, at) => parameter(at)).join('');
  const actions = `<action name="on" ${on}/><action name="off"/><action name="monitor"/>`;
  const metadata = `<resource-agent name="${name}"><longdesc/><parameters>${parameters}</parameters><actions>${actions}</actions></resource-agent>`;
  // Pacemaker writes the action to standard input, and fails if the agent has already exited.
  await node.writeFile(`/usr/sbin/${name}`, `#!/bin/sh\n[ $# -gt 0 ] || cat >/dev/null\necho '${metadata}'\n`, 0o755);
}
