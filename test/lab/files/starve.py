"""Lets a node's services, except corosync, run for 3% of each half second. SIGTERM ends that."""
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


signal.signal(signal.SIGTERM, lambda *_: sys.exit())
try:
    while True:
        freeze("1")
        time.sleep(0.485)
        freeze("0")
        time.sleep(0.015)
finally:
    freeze("0")
