import { run } from './host';
import { labFile } from './paths';

/** Compiles a C file of the lab into a library that programs can preload. */
export async function compileLibrary(source: string, library: string): Promise<void> {
  await run('gcc', ['-O2', '-shared', '-fPIC', '-Wl,-z,now', '-o', library, labFile(source)]);
}
