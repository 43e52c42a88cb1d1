import { carried } from './services/carried';
import { choice } from './services/choice';
import { knowledge } from './services/knowledge';
import { nfsExports } from './services/nfs';
import { testServices } from './services/stage';

// xcat-services and what its daemons serve: names, keys, DNS and DHCP data, consoles and exports.

testServices('services-data', { ...carried, ...knowledge, ...choice, ...nfsExports });
