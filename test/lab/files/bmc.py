"""A node's BMC: IPMI 2.0 in front of the lab's power switch. Usage: bmc.py NODE ADDRESS SOCKET DIRECTORY

DIRECTORY holds the settings, which a test may change at any time: "password" for the user root, and "delay", the seconds until a power
command takes effect. While the file "crashed" exists, it holds the power state, and "on" does not boot the node. Each power command and
reported state is written to "log", with its time in ms since 1970. The BMC goes into the background at once.
"""
import http.client
import os
import pathlib
import socket
import sys
import threading
import time

from pyghmi.ipmi.bmc import Bmc

node, address, switch = sys.argv[1:4]
directory = pathlib.Path(sys.argv[4])
crashed = directory / 'crashed'


def log(event):
    print(round(time.time() * 1000), event)


def ask_switch(method, path):
    connection = http.client.HTTPConnection('localhost')
    with socket.socket(socket.AF_UNIX) as connection.sock:
        connection.sock.connect(switch)
        connection.request(method, path)
        return connection.getresponse().read().decode().strip()


class Passwords:
    def __contains__(self, user):
        return user == 'root'

    def __getitem__(self, user):
        return (directory / 'password').read_text()


class NodeBmc(Bmc):
    # Like a real BMC, it acknowledges a command at once, and reports the previous state until the command has taken effect.
    previous_state = None

    def power_state(self):
        return self.previous_state or (crashed.read_text() if crashed.exists() else ask_switch('GET', f'/nodes/{node}'))

    def get_power_state(self):
        state = self.power_state()
        log(f'is {state}')
        return state

    def power_off(self):
        self.begin('off')

    def power_on(self):
        self.begin('on')

    def begin(self, action):
        log(f'switching {action}')
        if self.previous_state is None:
            self.previous_state = self.power_state()
            threading.Thread(target=self.complete, args=[action]).start()

    def complete(self, action):
        time.sleep(float((directory / 'delay').read_text()))
        if action == 'off' or not crashed.exists():
            ask_switch('POST', f'/nodes/{node}/{action}')
        if crashed.exists():
            crashed.write_text(action)
        self.previous_state = None


# Before pyghmi starts its thread, which a fork would lose.
if os.fork():
    sys.exit()
sys.stdout = sys.stderr = open(directory / 'log', 'w', buffering=1)
NodeBmc(Passwords(), address=address).listen()
