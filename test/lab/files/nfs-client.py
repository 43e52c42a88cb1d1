#!/usr/bin/python3
"""Uses NFS as an application does, and logs each change of the error to /run/nfs-client/log.

    nfs-client.py NAME=SERVER:PATH,OPTIONS ...

For each mount it holds a lock on the file NAME, and keeps writing, flushing and reading. /run/nfs-client/NAME counts the rounds.
The mount named `mounts` is mounted and unmounted again and again instead, as by nodes that boot.
"""
import fcntl, mmap, multiprocessing, os, subprocess, sys, time

STATE = '/run/nfs-client'
BLOCK = 4096


def mount(source, options, place):
    os.makedirs(place, exist_ok=True)
    result = subprocess.run(['mount', '-t', 'nfs', '-o', f'hard,retry=30,{options}', source, place], capture_output=True, text=True)
    if result.returncode != 0:
        raise OSError(result.stderr.strip())


def mounting(source, options, place):
    def one_round(_number):
        mount(source, options, place)
        try:
            os.listdir(place)
        finally:
            subprocess.run(['umount', '--internal-only', place], check=True)
        time.sleep(4)
    return one_round


def working(source, options, place):
    mount(source, options, place)
    path = os.path.join(place, os.path.basename(place))
    locked = os.open(path, os.O_RDWR | os.O_CREAT)
    fcntl.lockf(locked, fcntl.LOCK_EX)
    direct = os.open(path, os.O_RDONLY | os.O_DIRECT)
    buffer = mmap.mmap(-1, BLOCK)

    def one_round(number):
        block = str(number).encode().ljust(BLOCK)
        os.pwrite(locked, block, 0)
        os.fsync(locked)
        os.preadv(direct, [buffer], 0)
        if buffer[:] != block:
            raise OSError('read other data than was written')
        with open(f'{path}.other', 'wb') as other:
            other.write(block)
    return one_round


def run(name, source, options):
    one_round, last, number = None, None, 0
    while True:
        try:
            one_round = one_round or (mounting if name == 'mounts' else working)(source, options, f'/mnt/{name}')
            one_round(number)
            number, error = number + 1, None
            with open(f'{STATE}/{name}', 'a') as rounds:
                rounds.write(f'{time.time():.1f}\n')
        except Exception as problem:
            error = str(problem)
        if error != last:
            with open(f'{STATE}/log', 'a') as log:
                log.write(f'{time.strftime("%T")} {name}: {error or "works again"}\n')
        last = error
        time.sleep(1)


os.makedirs(STATE, exist_ok=True)
open(f'{STATE}/log', 'a').close()
for argument in sys.argv[1:]:
    name, rest = argument.split('=', 1)
    # Not threads: starting `mount` would close the files of all mounts, and wait for a server that is off.
    multiprocessing.Process(target=run, args=(name, *rest.split(',', 1))).start()
