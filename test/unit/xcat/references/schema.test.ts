import { test } from 'tap';
import { attributesToReplace } from '../../../../lib/xcat/references/rows';

test("a host is replaced as the NFS server of a storage domain, but not as the domain's hypervisor", async (t) => {
  const virtsd = [
    { node: 'images', location: 'mn1:/install/rhev', host: 'mn1' },
    { node: 'iso', location: 'nas:/mn1' },
  ];
  t.strictSame(attributesToReplace({ virtsd }, new Map([['mn1', '10.88.0.100']])), [
    {
      table: 'virtsd',
      object: 'images',
      attribute: 'location',
      found: 'mn1:/install/rhev',
      wanted: '10.88.0.100:/install/rhev',
    },
  ]);
});
