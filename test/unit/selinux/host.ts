import childProcess from 'node:child_process';
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { outputFileSync } from 'fs-extra';
import type { Test } from 'tap';
import { setSelfCommand } from '../../../lib/host/programs/self';
import { spawner } from '../agents/machine';
import { replaceMethod } from '../replace-method';

// A host with SELinux. Its files and find are real. The type of each file is kept in the directory "labels", under its inode number.

const library = `
  labels="$(dirname "$0")/../labels"
  type_of() { cat "$labels/$(stat -c %i "$1")" 2>/dev/null || echo unlabeled_t; }
  policy() {
    case "$1" in
      */install | */install/*) echo public_content_t ;;
      */pgsql | */pgsql/*) echo postgresql_db_t ;;
      */lib/xcatha | */lib/xcatha/*) [ -e "$labels/module" ] && echo xcatha_exec_t || echo lib_t ;;
      */var | */var/lib) echo var_t ;;
      *) echo default_t ;;
    esac
  }`;

const scripts = {
  'has-context': `case "u:r:$(type_of "$1"):s0" in $2) exit 0 ;; esac; exit 1`,
  restorecon: `
    for path; do
      case "$path" in -n) dry=1; continue ;; -?) continue ;; esac
      from=$(type_of "$path") to=$(policy "$path")
      if [ "$from" = "$to" ]; then :
      elif [ -n "$dry" ]; then echo "Would relabel $path from u:r:$from:s0 to u:r:$to:s0"
      elif [ -e "$path.immutable" ]; then echo "restorecon: Could not set context for $path: Operation not permitted" >&2; code=255
      else echo "$to" > "$labels/$(stat -c %i "$path")"
      fi
    done
    exit "\${code:-0}"`,
};

export const equivalences = '/etc/selinux/targeted/contexts/files/file_contexts.subs';

export function selinuxHost(t: Test, { mode = 'enforcing', mountOptions = 'rw,seclabel', acceptsModule = true } = {}) {
  const root = fs.realpathSync(t.testdir({ labels: {}, bin: {} }));
  const at = (name: string) => join(root, name);
  const labelFile = (name: string) => at(`labels/${fs.lstatSync(at(name)).ino}`);
  const setLabel = (name: string, type: string) => fs.writeFileSync(labelFile(name), type);
  const labelOf = (name: string) =>
    fs.existsSync(labelFile(name)) ? fs.readFileSync(labelFile(name), 'utf8').trim() : 'unlabeled_t';
  /** Creates files with these types. A name that ends with a slash is a directory. */
  const put = (types: Record<string, string>) => {
    for (const [name, type] of Object.entries(types)) {
      if (name.endsWith('/')) fs.mkdirSync(at(name), { recursive: true });
      else outputFileSync(at(name), '');
      setLabel(name, type);
    }
  };
  for (const [name, text] of Object.entries(scripts))
    fs.writeFileSync(at(`bin/${name}`), `#!/bin/sh\n${library}\n${text}\n`, { mode: 0o755 });
  put({ 'lib/xcatha/': 'lib_t', 'lib/xcatha/xcatha': 'lib_t', 'shared/': 'default_t' });
  setSelfCommand([at('lib/xcatha/xcatha')]);
  for (const path of [dirname(equivalences), '/var/lib/xcatha']) fs.mkdirSync(path, { recursive: true });
  t.teardown(() => {
    for (const path of ['/etc/selinux', '/var/lib/xcatha']) fs.rmSync(path, { recursive: true, force: true });
  });

  const hasModule = () => fs.existsSync(at('labels/module'));
  simulateKernel(t, hasModule, {
    '/sys/fs/selinux/enforce': mode === 'disabled' ? undefined : String(Number(mode === 'enforcing')),
    '/proc/self/attr/current': 'u:r:unconfined_t:s0',
    '/proc/self/mountinfo': `1 0 8:1 / / rw - xfs /dev/sda rw,seclabel\n2 1 8:2 / ${at('shared')} rw - xfs /dev/sdb ${mountOptions}\n`,
  });
  return { at, put, setLabel, labelOf, hasModule, started: simulatePrograms(t, root, acceptsModule) };
}

function simulateKernel(t: Test, hasModule: () => boolean, files: Record<string, string | undefined>): void {
  const { existsSync, readFileSync, statSync, writeFileSync } = fs;
  const texts = t.testdirName;
  const standIn = (path) => (path in files ? join(texts, path.replaceAll('/', '_')) : path);
  for (const [path, text] of Object.entries(files)) if (text !== undefined) writeFileSync(standIn(path), text);
  for (const [name, call] of Object.entries({ existsSync, readFileSync, statSync, openSync: fs.openSync }))
    replaceMethod(t, fs, name, (path, ...rest) => call(standIn(path), ...rest));
  replaceMethod(t, fs, 'writeFileSync', (path, ...rest) => {
    if (path !== '/sys/fs/selinux/context') return writeFileSync(path, ...rest);
    if (!hasModule()) throw Object.assign(new Error('invalid argument'), { code: 'EINVAL' });
  });
}

/** Returns the commands as they are started. */
function simulatePrograms(t: Test, root: string, acceptsModule: boolean): string[] {
  const started: string[] = [];
  const marker = join(root, 'labels/module');
  const semodule = spawner(
    () => true,
    ([, action]) => {
      if (!acceptsModule) return { code: 1, stderr: 'Failed to resolve allow statement' };
      if (action === '--install') fs.writeFileSync(marker, '');
      if (action === '--remove') fs.rmSync(marker);
      return `100 xcat pp\n${fs.existsSync(marker) ? '400 xcatha cil\n' : ''}`;
    },
  );
  outputFileSync('/usr/sbin/semodule', '');
  const { spawn } = childProcess;
  replaceMethod(t, childProcess, 'spawn', (program, args, options) => {
    started.push([program, ...args].join(' '));
    if (program === 'semodule') return semodule(program, args, options);
    const words = args.flatMap((word, index) => {
      if (word === '-context') return ['-exec', 'has-context', '{}'];
      return args[index - 1] === '-context' ? [word, ';'] : word;
    });
    return spawn(program, words, { ...options, env: { ...options.env, PATH: `${root}/bin:/usr/bin:/bin` } });
  });
  return started;
}
