import { quickRows } from './host-files/rows';
import { testHostFiles } from './host-files/scenario';

testHostFiles('host-files', quickRows, {});
