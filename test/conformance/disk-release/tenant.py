"""Builds a mount namespace by the steps of a JSON list, prints the id of the thread that is in it, and sleeps."""
import ctypes, json, os, signal, subprocess, sys, threading, time

libc = ctypes.CDLL(None, use_errno=True)
NEWNS, NEWUSER, NEWPID = 0x20000, 0x10000000, 0x20000000
BIND, MOVE, REC = 0x1000, 0x2000, 0x4000
FLAGS = {'private': 0x40000, 'slave': 0x80000, 'shared': 0x100000}
NOBODY = 65534
proc = os.open('/proc', os.O_RDONLY)


def check(result):
    if result != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def mount(source, target, kind, flags, options=''):
    check(libc.mount(source.encode(), target.encode(), kind.encode(), ctypes.c_ulong(flags), options.encode()))


def sleep():
    while True:
        time.sleep(1000)


def fork():
    """The parent stays in the namespace that it has."""
    if os.fork() != 0:
        sleep()


def unshare(*kinds):
    if 'user' in kinds:
        uid = NOBODY if os.geteuid() == 0 and open('/proc/self/uid_map').read().split()[2] != '1' else 0
        os.setresgid(uid, uid, uid)
        os.setresuid(uid, uid, uid)
        libc.prctl(4, 1, 0, 0, 0)  # PR_SET_DUMPABLE
        check(libc.unshare(NEWUSER))
        for name, text in ('setgroups', 'deny'), ('uid_map', f'0 {uid} 1'), ('gid_map', f'0 {uid} 1'):
            with open(f'/proc/self/{name}', 'w') as file:
                file.write(text)
    check(libc.unshare(NEWNS | (NEWPID if 'pid' in kinds else 0)))
    if 'pid' in kinds:
        fork()


def pivot(root):
    os.chdir(root)
    check(libc.pivot_root(b'.', b'.'))
    mount('', '.', '', FLAGS['slave'] | REC)
    check(libc.umount2(b'.', 2))
    os.chdir('/')


def map_file(path):
    """Leaves no descriptor open, unlike Python's mmap."""
    with open(path) as file:
        libc.mmap(None, ctypes.c_size_t(1), 1, 1, file.fileno(), ctypes.c_long(0))  # PROT_READ, MAP_SHARED


def pin(path):
    """Leaves a new namespace that only a mount in this one keeps."""
    with subprocess.Popen(['unshare', '--mount', 'sh', '-c', 'echo; cat'], stdin=-1, stdout=-1) as child:
        child.stdout.readline()
        mount(f'/proc/{child.pid}/ns/mnt', path, '', BIND)


steps = {
    'unshare': unshare,
    'fork': fork,
    'make': lambda kind, path: mount('', path, '', FLAGS[kind] | REC),
    'bind': lambda source, target: mount(source, target, '', BIND),
    'rbind': lambda source, target: mount(source, target, '', BIND | REC),
    'mount': lambda kind, target: mount(kind, target, kind, 0),
    'overlay': lambda options, target: mount('overlay', target, 'overlay', 0, options),
    'map': map_file,
    'open': lambda path: os.open(path, os.O_RDONLY),
    'claim': lambda device: os.open(device, os.O_RDONLY | os.O_EXCL),
    'detach': lambda path: check(libc.umount2(path.encode(), 2)),
    'mkdir': lambda path: os.makedirs(path, exist_ok=True),
    'chdir': os.chdir,
    'chroot': lambda path: (os.chroot(path), os.chdir('/')),
    'pivot': pivot,
    'move': lambda root: (os.chdir(root), mount(root, '/', '', MOVE), os.chroot('.')),
    'pin': pin,
    'name': lambda name: libc.prctl(15, name.encode(), 0, 0, 0),  # PR_SET_NAME
    'ignore-term': lambda: libc.signal(signal.SIGTERM, ctypes.c_void_p(1)),
}


def build():
    failed = []
    for name, *args in json.loads(sys.argv[1]):
        try:
            steps[name](*args)
        except OSError as error:
            failed.append(f'{name} {args}: {error}')
            if name == 'unshare':
                break
    thread = int(os.readlink('thread-self', dir_fd=proc).split('/')[-1])
    os.close(proc)
    print(json.dumps({'thread': thread, 'failed': failed}), flush=True)
    sleep()


threading.Thread(target=build).start() if sys.argv[2:] == ['thread'] else build()
