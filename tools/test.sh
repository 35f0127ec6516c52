#!/usr/bin/env bash
# Installs dependencies, builds Holdfast and runs its tests.
#
#   ./tools/test.sh                       every feature, without lint or a browser
#   ./tools/test.sh --all                 also lint, the browser and the heavy cases: the gate, which CI runs
#   ./tools/test.sh --quick               unit tests and structural checks; needs only the build's dependencies
#   ./tools/test.sh --changed [BASE]      only what a change can break: what differs from BASE, by default what is not committed,
#                                         or else not yet in origin/main; says what it chose, and why
#
# --suite NAME runs one suite, with its heavy cases unless --quick is given. --build-root DIR replaces build/.
# --sanitize also runs the libraries' tests and some unit tests under ASan and UBSan.
# MESON_TESTTHREADS sets how many tests run at once. Long tests and fresh seeds belong to tools/soak.sh.
# Tests that need root are skipped, with the reason, when not run as root. Exit status: 0 when nothing failed.
set -euo pipefail
cd "$(dirname "$0")/.."

sanitize=no
suite=
build_root=build
tier=
base=
choose_tier() {
  [ "${tier:-$1}" = "$1" ] || { echo "test.sh: give only one of --$tier and --$1" >&2; exit 2; }
  tier=$1
}
while [ $# -gt 0 ]; do
  case "$1" in
    --sanitize) sanitize=yes ;;
    --suite) shift; suite=${1:?test.sh: --suite needs a name} ;;
    --build-root) shift; build_root=${1:?test.sh: --build-root needs a folder} ;;
    --all | --quick) choose_tier "${1#--}" ;;
    --changed) choose_tier changed; case "${2:-}" in "" | --*) ;; *) shift; base=$1 ;; esac ;;
    -h | --help) sed -n '2,/^set /s/^# \{0,1\}//p' "$0"; exit 0 ;;
    *) echo "test.sh: unknown argument '$1' (see --help)" >&2; exit 2 ;;
  esac
  shift
done
build=$build_root/test
[ -z "$suite" ] || tier=${tier:-all}
case $tier in
  all) packages=all left_out=(soak) ;;
  quick) packages=build left_out=(soak lint browser heavy integration chaos root) ;;
  *) packages="test" left_out=(soak lint browser heavy) ;;
esac

# Ends a part of the run, which began where the last one ended: its seconds are told at the end.
phases=()
phase_began=$SECONDS
phase_done() { # name
  phases+=(--phase "$1=$((SECONDS - phase_began))")
  phase_began=$SECONDS
}

./tools/deps.sh "$packages"
tools/install_python.sh "$build"
PATH=$(realpath "$build")/python/bin:$PATH
phase_done install

# Most tests wait more than they compute. The upper limit bounds their memory.
export MESON_TESTTHREADS=${MESON_TESTTHREADS:-$(($(nproc) < 4 ? 3 * $(nproc) : 12))}

echo "== build"
tools/build.sh quick "$build" build.ninja
case $tier in
  changed) exec python3 tools/changed_tests.py --run "$build" ${base:+"$base"} ;;
  all) tools/build.sh quick "$build" ;;
  *) python3 tools/test_targets.py "$build" --without "${left_out[@]}" | xargs -r tools/build.sh quick "$build" ;;
esac
phase_done build

echo "== tests"
status=0
selection=(${suite:+--suite "$suite"})
[ "$suite" = soak ] || selection+=("${left_out[@]/#/--no-suite=}")
logs=("$build/meson-logs/testlog.json")
rm -f "${logs[@]}" # Meson writes no log when no test matches, and the previous one must not be counted
run=(meson test -C "$build" --no-rebuild --print-errorlogs)
if [ "$tier" = all ] && [ -z "$suite" ] && [ "$MESON_TESTTHREADS" -gt 1 ]; then
  # The clusters of the suite `realtime` must keep up with their clients, also on a slow host. These tests run one at a time beside
  # the others, with three times their CPU weight.
  logs+=("$build/meson-logs/realtime.json")
  rm -f "${logs[1]}"
  MESON_TESTTHREADS=1 HOLDFAST_TEST_NICE=-5 "${run[@]}" --suite realtime --logbase realtime &
  realtime=$!
  trap 'kill "$realtime"' EXIT # a background job ignores Ctrl-C
  MESON_TESTTHREADS=$((MESON_TESTTHREADS - 1)) "${run[@]}" "${selection[@]}" --no-suite realtime || status=1
  wait "$realtime" || status=1
  trap - EXIT
else
  "${run[@]}" "${selection[@]}" || status=1
fi
phase_done tests

if [ "$sanitize" = yes ]; then
  tools/sanitize.sh units "$build_root" || status=1
  logs+=("$build_root/asan/meson-logs/testlog.json")
  phase_done sanitizers
fi

echo "== all done after $SECONDS s"
python3 tools/test_summary.py "${phases[@]}" "${logs[@]}" || status=1
exit "$status"
