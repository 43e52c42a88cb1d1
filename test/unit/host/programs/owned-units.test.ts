import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { releaseUnits, takeOverUnits } from '../../../../lib/host/programs/owned-units';
import { Deadline } from '../../../../lib/ocf/deadline';
import { machine } from '../../agents/machine';
import { sourceTree } from '../../support';

const ignoresIsolate = (file: string) => /^IgnoreOnIsolate=yes$/m.test(readFileSync(file, 'utf8'));

test('systemctl isolate spares the owned units and those that they need, until they are released', async (t) => {
  machine(t, {});
  const directory = '/run/systemd/system';
  const isSpared = (unit: string) =>
    readdirSync(`${directory}/${unit}.service.d`).some((name) =>
      ignoresIsolate(`${directory}/${unit}.service.d/${name}`),
    );
  await takeOverUnits([{ unit: 'nfs-server' }, { unit: 'postgresql@15-main' }], Deadline.in(10_000));
  for (const unit of ['nfs-server', 'nfs-mountd', 'postgresql@15-main', 'postgresql']) t.ok(isSpared(unit), unit);
  await releaseUnits(['postgresql@15-main'], Deadline.in(10_000));
  t.ok(isSpared('nfs-mountd'));
  await releaseUnits(['nfs-server'], Deadline.in(10_000));
  t.strictSame(readdirSync(directory), []);
});

test('it also spares all shipped units but those of the boot', async (t) => {
  const directory = join(sourceTree, 'packaging/units');
  const stopped = readdirSync(directory).filter((name) => !ignoresIsolate(join(directory, name)));
  t.strictSame(stopped, ['xcatha-disk.service', 'xcatha-tidy.service']);
});
