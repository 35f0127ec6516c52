#!/usr/bin/env bash
# The test gate: installs dependencies, builds Holdfast, lints new files and runs the tests. CI calls this script.
#
#   ./tools/test.sh [--sanitize] [--suite NAME] [--build-root DIR]
#   ./tools/test.sh --changed [BASE]      only what a change can break: what differs from BASE, by default what is not committed,
#                                         or else not yet in origin/main; says what it chose, and why
#
# --sanitize also runs the libraries' tests and some unit tests under ASan and UBSan.
# MESON_TESTTHREADS sets how many tests run at once. Long tests and fresh seeds belong to tools/soak.sh.
# Tests that need root are skipped, with the reason, when not run as root. Exit status: 0 when nothing failed.
set -euo pipefail
cd "$(dirname "$0")/.."

sanitize=no
suite=
build_root=build
changed=no
base=
while [ $# -gt 0 ]; do
  case "$1" in
    --sanitize) sanitize=yes ;;
    --suite) shift; suite=${1:?test.sh: --suite needs a name} ;;
    --build-root) shift; build_root=${1:?test.sh: --build-root needs a folder} ;;
    --changed) changed=yes; case "${2:-}" in "" | --*) ;; *) shift; base=$1 ;; esac ;;
    -h | --help) sed -n '2,/^set /s/^# \{0,1\}//p' "$0"; exit 0 ;;
    *) echo "test.sh: unknown argument '$1' (see --help)" >&2; exit 2 ;;
  esac
  shift
done
build=$build_root/test

# Ends a part of the run, which began where the last one ended: its seconds are told at the end.
phases=()
phase_began=$SECONDS
phase_done() { # name
  phases+=(--phase "$1=$((SECONDS - phase_began))")
  phase_began=$SECONDS
}

./tools/deps.sh all
tools/install_ruff.sh "$build" || echo "test.sh: ruff could not be installed from PyPI; its check will count as skipped" >&2
phase_done install

# Most tests wait more than they compute. The upper limit bounds their memory.
export MESON_TESTTHREADS=${MESON_TESTTHREADS:-$(($(nproc) < 4 ? 3 * $(nproc) : 12))}

echo "== build"
if [ "$changed" = yes ]; then
  tools/build.sh quick "$build" build.ninja
  exec python3 tools/changed_tests.py --run "$build" ${base:+"$base"}
fi
tools/build.sh quick "$build"
phase_done build

echo "== tests"
status=0
selection=(${suite:+--suite "$suite"})
[ "$suite" = soak ] || selection+=(--no-suite soak)
logs=("$build/meson-logs/testlog.json")
rm -f "${logs[@]}" # Meson writes no log when no test matches, and the previous one must not be counted
meson test -C "$build" --no-rebuild --print-errorlogs "${selection[@]}" || status=1
phase_done tests

if [ "$sanitize" = yes ]; then
  tools/sanitize.sh units "$build_root" || status=1
  logs+=("$build_root/asan/meson-logs/testlog.json")
  phase_done sanitizers
fi

echo "== all done after $SECONDS s"
python3 tools/test_summary.py "${phases[@]}" "${logs[@]}" || status=1
exit "$status"
