import { testShellsOf } from './shells/image';
import { shellSuites } from './table';

testShellsOf(shellSuites.newest);
