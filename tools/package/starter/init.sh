#!/bin/bash
# The first process of the starter image. It connects the interface in the kernel argument BOOTIF, and runs the script at the URL in
# starter.script. All else is in that script, so a newer pack needs no new image.
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t devtmpfs devtmpfs /dev
exec </dev/console >/dev/console 2>&1
mount -t tmpfs -o mode=755 tmpfs /run
mkdir -p /dev/pts /dev/shm
mount -t devpts -o gid=5,mode=620 devpts /dev/pts
ln -sfT /proc/self/fd /dev/fd
ln -sfT fd/0 /dev/stdin
ln -sfT fd/1 /dev/stdout
ln -sfT fd/2 /dev/stderr
hostname starter

read -r -a arguments </proc/cmdline
for argument in "${arguments[@]}"; do
  case $argument in
    BOOTIF=01-*) mac=${argument#BOOTIF=01-} ;;
    starter.script=*) script=${argument#*=} ;;
  esac
done
export STARTER_MAC=${mac//-/:}

/lib/systemd/systemd-udevd --daemon
udevadm trigger --action=add
udevadm settle
ip link set lo up
until found=$(grep -lix "$STARTER_MAC" /sys/class/net/*/address); do
  echo "Holdfast: no interface has the address $STARTER_MAC. If its driver needs firmware, build the image with --include."
  sleep 10
done
interface=$(cut -d / -f 5 <<<"${found%%$'\n'*}")
ip link set "$interface" up
udhcpc -i "$interface" # returns with a lease, and goes on renewing it

until curl -fsS -g --max-time 30 -o /run/starter.sh "$script"; do
  echo "Holdfast: cannot load $script"
  ((++failures < 20)) || reboot # the machine may have another bootenv by now
  sleep 5
done
bash /run/starter.sh
reboot
