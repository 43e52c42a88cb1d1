import { rows } from './host-files/rows';
import { testHostFiles } from './host-files/scenario';

testHostFiles('host-files-all', Object.keys(rows), {});
