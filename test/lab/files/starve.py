"""Lets a node's services, except corosync, use 30 ms of processor time in each half second. SIGTERM ends that."""
import glob
import os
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


def let_run(end):
    """Counts processor time, because on a busy host a fixed period would give the services next to none."""
    quota = used_microseconds() + 30_000
    freeze("0")
    while used_microseconds() < quota and time.monotonic() < end:
        time.sleep(0.005)


def set_pacemaker_priority(nice):
    """pacemakerd kills a daemon that misses five of its checks, and the node is then fenced whatever the agents do."""
    for path in glob.glob("/proc/[0-9]*/comm"):
        try:
            with open(path) as file:
                if file.read().startswith("pacemaker"):
                    os.setpriority(os.PRIO_PROCESS, int(path.split("/")[2]), nice)
        except OSError:
            pass  # the process has just ended


signal.signal(signal.SIGTERM, lambda *_: sys.exit())
try:
    set_pacemaker_priority(-20)  # the executor resets it for each agent
    while True:
        end = time.monotonic() + 0.5
        let_run(end)
        freeze("1")
        time.sleep(max(0, end - time.monotonic()))
finally:
    freeze("0")
    set_pacemaker_priority(0)
