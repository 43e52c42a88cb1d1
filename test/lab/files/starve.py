"""Lets a node's services, except corosync, use 30 ms of processor time in each half second. SIGTERM ends that."""
import glob
import signal
import sys
import time


def freeze(value):
    for path in glob.glob("/sys/fs/cgroup/system.slice/*/cgroup.freeze"):
        if path.split("/")[-2] not in ("corosync.service", "starve.service"):
            try:
                with open(path, "w") as file:
                    file.write(value)
            except OSError:
                pass  # the unit has just stopped


def used_microseconds():
    with open("/sys/fs/cgroup/system.slice/cpu.stat") as file:
        return int(file.readline().split()[1])


def let_run():
    """Counts processor time, because on a busy host a fixed period would give the services next to none."""
    quota, end = used_microseconds() + 30_000, time.monotonic() + 0.5
    freeze("0")
    while used_microseconds() < quota and time.monotonic() < end:
        time.sleep(0.005)


signal.signal(signal.SIGTERM, lambda *_: sys.exit())
try:
    while True:
        freeze("1")
        time.sleep(0.485)
        let_run()
finally:
    freeze("0")
