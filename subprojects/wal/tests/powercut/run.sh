#!/bin/sh
# Pulls the plug on a real ext4: the log lives on a loop device over a disk with a cache of its own (volatile_disk.cpp),
# which loses, tears and reorders what was not flushed. What the disk then holds is mounted and checked against what the
# writer had called durable, and the next writer goes on with it. Two careless writers at the end show that the test
# would have seen a loss.
#
#   run.sh WRITER [DISK] [ROUNDS] [SEED]     exit 0 passed, 77 skipped (says why), anything else failed
#
# 200 rounds take about four minutes.
set -u
writer=$1
disk=${2:-}
rounds=${3:-8}
seed=${4:-1}
lives=0

skip() { echo "skipped: $1"; exit 77; }
fail() { echo "FAILED: $1; to repeat it: $0 $writer $disk $rounds ${seed:-}"; exit 1; }

[ -n "$disk" ] || skip "built without libfuse3 (Debian: libfuse3-dev)"
[ "$(id -u)" = 0 ] || skip "mounting a loop device needs root"
[ -e /dev/fuse ] || skip "there is no /dev/fuse"
for tool in mkfs.ext4 mount umount; do
  command -v "$tool" >/dev/null 2>&1 || skip "$tool is not installed"
done

scratch=$(mktemp -d) || fail "no scratch directory"
live=$scratch/live
dead=$scratch/dead
disk_pid=
writer_pid=
clean_up() {
  for pid in $writer_pid $disk_pid; do kill -9 "$pid" 2>/dev/null; done
  for place in "$dead" "$live" "$scratch/file"; do umount "$place" 2>/dev/null || umount -l "$place" 2>/dev/null; done
  rm -rf "$scratch"
}
trap clean_up EXIT
mkdir "$live" "$dead"
: >"$scratch/file"
truncate -s 256M "$scratch/formatted"
mkfs.ext4 -q -F -E lazy_itable_init=0,lazy_journal_init=0 "$scratch/formatted" || fail "mkfs.ext4"

# A file of a process that was killed may stay open for a moment after its end.
unmount() { # place
  tries=1200
  until umount "$1" 2>"$scratch/why"; do
    tries=$((tries - 1))
    [ "$tries" -gt 0 ] || fail "umount: $(cat "$scratch/why")"
    sleep 0.1
  done
}

new_disk() {
  cp --sparse=always "$scratch/formatted" "$scratch/image" || fail "copy of the formatted image"
  durable=0
}

# One life and death: $1 writer's verb, $2 milliseconds until the plug is pulled, $3 signal that has the disk do so.
# Leaves the check's verdict in $?.
one_round() {
  lives=$((lives + 1))
  "$disk" --seed $((seed * 1000 + lives)) "$scratch/image" "$scratch/file" >"$scratch/said" 2>&1 &
  disk_pid=$!
  until [ -s "$scratch/file" ]; do
    kill -0 "$disk_pid" 2>/dev/null || skip "no disk: $(cat "$scratch/said")"
    sleep 0.01
  done
  mount -o loop "$scratch/file" "$live" 2>"$scratch/why" || skip "loop mount: $(cat "$scratch/why")"
  # The writer exits when its disk fails. If the kill below interrupts its leak check, the sanitizer reports that.
  LSAN_OPTIONS=detect_leaks=0 "$writer" "$1" "$live" >"$scratch/acked" 2>"$scratch/complaint" &
  writer_pid=$!
  sleep "$(printf '%d.%03d' $(($2 / 1000)) $(($2 % 1000)))"
  kill -0 "$writer_pid" 2>/dev/null || { cat "$scratch/complaint"; fail "the writer ended by itself"; }
  kill -"$3" "$disk_pid"
  wait "$disk_pid" || { cat "$scratch/said"; fail "the disk"; }
  kill -9 "$writer_pid" 2>/dev/null
  wait "$writer_pid" 2>/dev/null
  disk_pid=
  writer_pid=
  unmount "$live"
  # Only whole lines count: the writer may have been killed in the middle of one.
  acked=$(sed -n '/^[0-9][0-9]*$/p' "$scratch/acked" | tail -n 1)
  durable=${acked:-$durable}
  # The next writer finds what the disk holds, not what this look at it has mended.
  # A new inode: another mount namespace may still have the last copy mounted, and mount would reuse its loop device.
  rm -f "$scratch/copy"
  cp --sparse=always "$scratch/image" "$scratch/copy" || fail "copy of the image"
  mount -o loop "$scratch/copy" "$dead" || fail "mount of the copy"
  "$writer" check "$dead" "$durable" 2>"$scratch/complaint"
  verdict=$?
  unmount "$dead"
  return $verdict
}

round=0
while [ "$round" -lt "$rounds" ]; do
  [ $((round % 10)) -ne 0 ] || new_disk
  when=TERM
  [ $((round % 2)) -ne 0 ] || when=USR1
  one_round write $((150 + (round * 317) % 700)) "$when" ||
    { cat "$scratch/said" "$scratch/complaint"; fail "round $round"; }
  round=$((round + 1))
done

for control in careless unflushed; do
  found=
  for try in 1 2 3 4 5 6 7 8 9 10; do # what a slow machine writes in its first moments may survive by chance
    new_disk
    one_round "$control" $((try * 300)) TERM || { found=yes; break; }
  done
  [ -n "$found" ] || fail "control: nobody noticed what the writer that is $control lost"
  echo "control: the writer that is $control is found out ($(cat "$scratch/complaint"))"
done
