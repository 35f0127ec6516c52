"""The service of service_copies.py. At its start it counts the copies that are alive.

    counted_copy.py FOLDER HOST

All processes of a copy hold a flock, which only their death releases. A copy takes its own before it tests the others, so of two
that overlap, however briefly, at least one reports it.
"""
import fcntl
import json
import os
import signal
import sys
import time

started = time.monotonic()
os.chdir(sys.argv[1])
if os.path.exists("ignore-sigterm"):
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
name = os.urandom(8).hex()
fcntl.flock(os.open(name, os.O_CREAT), fcntl.LOCK_EX)
os.rename(name, f"copies/{name}")
alive = 0
for copy in os.scandir("copies"):
    with open(copy) as file:
        try:
            fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except BlockingIOError:
            alive += 1
with open("starts", "a") as log:
    print(json.dumps({"at": started, "host": int(sys.argv[2]), "token": int(os.environ["HOLDFAST_FENCE"]), "copies": alive}), file=log)
os.setuid(65534)
if os.fork() == 0:
    os.setsid()
signal.pause()
