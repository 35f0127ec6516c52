#!/usr/bin/env bash
# Runs a command in a root folder, with a clean environment and private mount, PID, IPC and UTS namespaces. Needs root.
#
#   enter_root.sh ROOT COMMAND…
#
# The command starts in /srv/holdfast if that exists. Its mounts and processes end with it, and it sees no file of the host.
# It shares the host's network, control groups and loop devices, so this is not a security boundary.
set -euo pipefail
if [ $# -lt 2 ] || [ ! -f "$1/etc/debian_version" ] || [ "$1" -ef / ]; then
  echo "usage: enter_root.sh ROOT COMMAND…   (ROOT is a folder with a Debian system)" >&2
  exit 2
fi
if [ -z "${HOLDFAST_UNSHARED:-}" ]; then
  HOLDFAST_UNSHARED=1 exec setpriv --pdeathsig KILL unshare --mount --propagation private --pid --ipc --uts --fork --kill-child "$0" "$@"
fi
root=$(realpath "$1")
shift
umask 022
mount --bind "$root" "$root"
cd "$root"

mount -t proc proc proc
mount -t sysfs sysfs sys
mount --rbind /sys/fs/cgroup sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs run
mount -t tmpfs -o mode=755 tmpfs dev
for device in /dev/{null,zero,full,random,urandom,tty,fuse,loop-control,net/tun,fd,stdin,stdout,stderr}; do
  [ ! -e "$device" ] || cp -a --parents "$device" .
done
for number in {0..63}; do # the kernel adds nodes for new loop devices only to the host's /dev
  mknod -m 600 "dev/loop$number" b 7 "$number"
done
mkdir dev/pts dev/shm run/lock run/host
mount -t devpts -o newinstance,ptmxmode=0666,gid=5,mode=620 devpts dev/pts
ln -s pts/ptmx dev/ptmx
mount -t tmpfs tmpfs dev/shm

# What apt and pip need to reach their mirrors from this host.
variables=(PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root "TERM=${TERM:-dumb}")
for name in {http,https,no}_proxy {HTTP,HTTPS,NO}_PROXY PIP_{INDEX_URL,EXTRA_INDEX_URL,TRUSTED_HOST,DEFAULT_TIMEOUT}; do
  [ -z "${!name:-}" ] || variables+=("$name=${!name}")
done
pass_file() { # variable, candidates…
  local file
  for file in "${@:2}"; do
    [ -f "$file" ] || continue
    cp "$file" "run/$1"
    variables+=("$1=/run/$1")
    break
  done
}
pass_file PIP_CERT "${PIP_CERT:-}" "${SSL_CERT_FILE:-}" /etc/ssl/certs/ca-certificates.crt
pass_file PIP_CONFIG_FILE "${PIP_CONFIG_FILE:-}" ~/.config/pip/pip.conf /etc/pip.conf
cp --remove-destination /etc/hosts /etc/resolv.conf etc/

# Not chroot: `ip netns` needs / to be a mount point, and Chromium's sandbox refuses a chroot.
pivot_root . run/host
hash -r
cd /srv/holdfast 2>/dev/null || cd /
umount -l /run/host
rmdir /run/host
env -i "${variables[@]}" "$@" # no exec: as PID 1, this shell reaps orphans
