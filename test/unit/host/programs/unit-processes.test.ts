import fs from 'node:fs';
import { test } from 'tap';
import { unitProcesses } from '../../../../lib/host/programs/unit-processes';
import { machine } from '../../agents/machine';

test('a unit whose group is removed while it is read has no processes', async (t) => {
  const { systemd } = machine(t, { units: { named: { processes: ['named'] } } });
  systemd.systemctl(['start', 'named'], '');
  t.equal(unitProcesses('named').length, 1);
  const { readdirSync } = fs;
  const { restore } = t.capture(fs, 'readdirSync', (path, options) => {
    restore();
    fs.rmSync(path, { recursive: true });
    return readdirSync(path, options);
  });
  t.strictSame(unitProcesses('named'), []);
});
