"""Lets a node's services, except corosync, run for 3% of each half second. SIGTERM ends that.

In those 3% they have the highest priority. Otherwise a busy host would take most of that time too, and Pacemaker would fence the node
because its own daemons no longer answer.
"""
import contextlib
import glob
import os
import signal
import sys
import time


def groups():
    found = glob.glob("/sys/fs/cgroup/system.slice/*")
    return [path for path in found if os.path.basename(path) not in ("corosync.service", "starve.service")]


def write(path, value):
    # The unit or the process may have just ended.
    with contextlib.suppress(OSError), open(path, "w") as file:
        file.write(str(value))


def freeze(value):
    for group in groups():
        write(f"{group}/cgroup.freeze", value)


def renice(thread, nice):
    # If the kernel groups threads by session, only the session's value counts against other sessions.
    write(f"/proc/{thread}/autogroup", nice)
    with contextlib.suppress(OSError):
        os.setpriority(os.PRIO_PROCESS, thread, nice)


def renice_services(nice):
    for group in groups():
        with contextlib.suppress(OSError), open(f"{group}/cgroup.threads") as threads:
            for thread in threads:
                renice(int(thread), nice)


signal.signal(signal.SIGTERM, lambda *_: sys.exit())
renice(os.getpid(), -20)
try:
    while True:
        freeze(1)
        thaw_at = time.monotonic() + 0.485
        renice_services(-20)
        time.sleep(max(0, thaw_at - time.monotonic()))
        freeze(0)
        time.sleep(0.015)
finally:
    renice_services(0)
    freeze(0)
