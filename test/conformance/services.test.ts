import { bootFiles } from './services/boot-files';
import { life } from './services/life';
import { ownership } from './services/ownership';
import { testServices } from './services/stage';
import { daemon } from './services/xcatd';

// xcat-services and the daemons that it runs.

testServices('services', { ...life, ...daemon, ...bootFiles, ...ownership });
