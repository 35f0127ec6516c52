"""The last step of a container runtime: the command has no capability and cannot gain one.

    enter_container.py ROOT UID:GID DIRECTORY COMMAND...
"""
import ctypes
import os
import sys

PR_CAPBSET_DROP, PR_SET_NO_NEW_PRIVS = 24, 38


def enter(root, user, directory, command):
    libc = ctypes.CDLL(None)
    os.chroot(root)
    os.chdir(directory)
    for capability in range(64):
        libc.prctl(PR_CAPBSET_DROP, capability, 0, 0, 0)
    libc.prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
    uid, gid = map(int, user.split(":"))
    os.setgroups([])
    os.setgid(gid)
    os.setuid(uid)
    for folder in os.environ["PATH"].split(":"):
        os.execv(os.path.join(folder, command[0]), command)


if __name__ == "__main__":
    enter(*sys.argv[1:4], sys.argv[4:])
