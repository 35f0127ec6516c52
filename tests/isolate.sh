#!/bin/sh
# Runs one test with its own HOME and TMPDIR, which are kept only if it fails. Meson starts every test through this script.
#
# The folder is on tmpfs where possible, so that one test's fsync calls cannot stall another test's cluster.
# HOLDFAST_TEST_DISK=1 selects the ordinary temporary folder instead. HOLDFAST_TEST_NETWORK=host is for soak tests that download.
set -eu
needed_kb=4000000

tmpfs_usable() {
  [ -w /dev/shm ] && ! findmnt -n -o OPTIONS --target /dev/shm | grep -qw noexec &&
    [ "$(df -k --output=avail /dev/shm | tail -n 1)" -ge "$needed_kb" ]
}

parent=${TMPDIR:-/var/tmp}
if [ "${HOLDFAST_TEST_DISK:-}" != 1 ] && tmpfs_usable; then
  parent=/dev/shm
fi
folder=$(mktemp -d "$parent/hf.XXXXXX") # short, because the path of a Unix socket is limited to 107 bytes
chmod 1777 "$folder"                    # some tests run a daemon as another user
mkdir "$folder/home"

# The caller's settings for a real cluster must not reach the programs under test.
for name in $(env | sed -n 's/^\(RS_[A-Z0-9_]*\|XDG_[A-Z]*_HOME\)=.*/\1/p'); do
  unset "$name"
done

# Tests use OpenSSL's defaults. A host policy that prefers P-384 would spend much of their CPU time on handshakes.
export OPENSSL_CONF=/dev/null

if [ "${HOLDFAST_TEST_NETWORK:-}" != host ]; then
  export RES_OPTIONS=attempts:0 # glibc then sends no DNS query
  set -- "$(dirname "$0")/own_network.sh" "$@"
fi

# Meson starts each test in its own session. With autogroups, the kernel weighs sessions instead of processes; see sched(7).
if [ -n "${HOLDFAST_TEST_NICE:-}" ] && [ "$(id -u)" -eq 0 ]; then
  { echo "$HOLDFAST_TEST_NICE" >/proc/self/autogroup; } 2>/dev/null || true
  set -- nice -n "$HOLDFAST_TEST_NICE" "$@"
fi

status=0
HOME=$folder/home TMPDIR=$folder "$@" || status=$?
if [ "$status" -eq 0 ]; then # in a pipeline, `times` would report a subshell
  times >"$folder/times"
  awk -F '[ms ]+' 'NR == 2 { printf "cpu seconds: %.1f\n", 60 * ($1 + $3) + $2 + $4 }' "$folder/times" >&2
fi
case $status in
  0 | 77) rm -rf --one-file-system "$folder" || true ;;
esac
exit "$status"
