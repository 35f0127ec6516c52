#!/usr/bin/env bash
# Runs tests under AddressSanitizer, LeakSanitizer and UndefinedBehaviorSanitizer.
#
#   tools/sanitize.sh daemon|units [BUILD_ROOT [TEST...]]
#
#   daemon   the gate's integration tests, with the daemon and the CLI instrumented
#   units    the tests of raft, wal and pmap, and the unit tests and fuzz replays of the suite `sanitize`
#
# Any report fails the run, even if the test passed: many tests expect a daemon to die and would not notice why it did.
set -euo pipefail
cd "$(dirname "$0")/.."
case "${1:-}" in
  daemon) suites=(integration) ;;
  units) suites=(raft wal fuzz sanitize) ;;
  *) sed -n '2,/^set /s/^# \{0,1\}//p' "$0" >&2; exit 2 ;;
esac
build=${2:-build}/asan

tools/build.sh sanitize "$build" build.ninja
mapfile -t targets < <(python3 tools/test_targets.py "$build" "${suites[@]}")
tools/build.sh sanitize "$build" "${targets[@]}"

reports=$(mktemp -d -t holdfast-sanitizer.XXXXXX)
chmod 1777 "$reports" # a daemon may become another user
export ASAN_OPTIONS=log_path=$reports/report:detect_leaks=1:quarantine_size_mb=64:malloc_context_size=12
# The integration tests start thousands of programs, and registering the globals is a third of the cost of each start.
[ "$1" != daemon ] || ASAN_OPTIONS+=:report_globals=0
# Each report has its file and line. A stack trace stalls the daemon long enough to cause a failover.
export UBSAN_OPTIONS=log_path=$reports/report:${UBSAN_OPTIONS:-print_stacktrace=0}
export MESON_TESTTHREADS=${MESON_TESTTHREADS:-$(($(nproc) < 4 ? 2 * $(nproc) : 8))}
logs=("$build"/meson-logs/{testlog,realtime}.json)
rm -f "${logs[@]}"
status=0
run=(meson test -C "$build" --no-rebuild --print-errorlogs --no-suite soak)
if [ "$1" = daemon ] && [ $# -le 2 ]; then
  "${run[@]}" --suite integration --no-suite realtime || status=1
  # Instrumented clusters keep up with the clients of these tests only if they have the host to themselves.
  MESON_TESTTHREADS=1 "${run[@]}" --suite realtime --no-suite chaos --logbase realtime || status=1
else
  unset 'logs[1]'
  "${run[@]}" "${suites[@]/#/--suite=}" "${@:3}" || status=1
fi
python3 tools/test_summary.py "${logs[@]}" || status=1
if ! rmdir "$reports" 2>/dev/null; then
  grep -hE 'ERROR|runtime error|SUMMARY' "$reports"/* | sort | uniq -c >&2 || true
  echo "sanitize.sh: the sanitizers found errors; the reports are in $reports" >&2
  status=1
fi
exit "$status"
