#!/bin/bash
# Starts systemd as PID 1 of a root folder, in the caller's network namespace and in all others of its own. It ends with SIGKILL
# to this process; the caller removes the control group.
#
#   boot.sh BASE FOLDER HOSTNAME CGROUP
#
# BASE is not changed: what the system writes goes to FOLDER.
set -eu
mkdir -p "$2"/{upper,work,root} "$4"
echo $$ >"$4/cgroup.procs"
exec unshare --pid --mount --uts --ipc --cgroup --fork --kill-child bash -ec '
  mount --make-rprivate /
  mount -t overlay -o "lowerdir=$1,upperdir=$2/upper,workdir=$2/work" overlay "$2/root"
  cd "$2/root"
  mount -t proc proc proc
  mount -t sysfs -o ro sysfs sys
  mount -t cgroup2 cgroup2 sys/fs/cgroup
  mount -t tmpfs -o mode=755 tmpfs run
  mount -t tmpfs -o mode=755 tmpfs dev
  for device in null zero full random urandom tty; do
    touch dev/$device
    mount --bind /dev/$device dev/$device
  done
  mkdir -p dev/pts dev/shm .old
  mount -t devpts -o newinstance,ptmxmode=0666 devpts dev/pts
  ln -s pts/ptmx dev/ptmx
  echo "$3" >etc/hostname
  pivot_root . .old
  cd /
  umount -l /.old
  mount --make-rshared / # as on a real system; without it no service gets its credentials
  exec env -i container=test PATH=/usr/sbin:/usr/bin:/sbin:/bin /lib/systemd/systemd' _ "$1" "$2" "$3"
