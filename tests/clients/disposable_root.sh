#!/bin/bash
# Runs a command as root in a throw-away system. The caller provides new mount, PID, IPC, UTS and network namespaces.
#
#   disposable_root.sh FOLDER COMMAND...
#
# The system is FOLDER/root, which the caller may have filled, with an overlay of the host's /usr. Nothing else of the host is visible.
# The only capability is CAP_NET_ADMIN, there are no block devices, and /proc and /sys are read-only.
set -eu
if [ $$ -ne 1 ]; then
  echo "disposable_root.sh: must be the first process of a new PID namespace" >&2
  exit 2
fi
folder=$1
shift

mount --make-rprivate /
mkdir -p "$folder"/{upper,work} "$folder"/root/{.old,dev,etc,proc,root,run,sys,tmp,usr/local,var}
cd "$folder"
mount --bind root root
mount --bind root/usr/local root/.old # the overlay would hide it
mount -t overlay -o lowerdir=/usr,upperdir=upper,workdir=work overlay root/usr
cd root
mount --move .old usr/local
for name in bin sbin lib lib64; do ln -s "usr/$name" "$name"; done
cp -a /etc/alternatives etc
cp -L /etc/os-release etc
echo root:x:0:0::/root:/bin/bash >etc/passwd
echo root:x:0: >etc/group

mount -t proc -o ro proc proc
mount -t sysfs -o ro sysfs sys
mount -t tmpfs -o mode=755 tmpfs dev
cp -a /dev/{null,zero,random,urandom} dev
ln -s /proc/self/fd dev/fd
ln -s fd/0 dev/stdin
ln -s fd/1 dev/stdout
ln -s fd/2 dev/stderr

pivot_root . .old
cd /
umount -l /.old
exec setpriv --no-new-privs --inh-caps=-all --bounding-set=-all,+net_admin "$@"
