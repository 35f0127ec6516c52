#!/usr/bin/env bash
# Runs the long tests for about as long as it is told; the build before is not counted.
#
#   ./tools/soak.sh HOURS
#
# First planted mistakes (consensus, log, virtual address) in random order, for at most a quarter of the time: each must be
# caught. Then the slope check, once: whatever still rises under steady load is a failure. Then, when an hour or more is left, the
# long checks of page, alerts, packages and synchronous pairs, once, which take about 70 minutes; with an hour and a half left
# after these, the search for data races (tools/races.sh). Then, in turns: fresh simulator
# seeds on both cores, rounds of kill -9 under load, hunts with real clusters (power cuts, joins cut short, faults around the
# virtual address, files, trust roots that are replaced without end), and every chaos scenario once, in random order. Each gets a
# share of the time left; the slope check (3 minutes), a hunt and a scenario begin only when they fit: an hour or two reaches
# everything, six minutes (0.1) try some of most kinds. Says what was run, skipped and not reached. Stops at the first failure
# with exit code 1 and prints the command that repeats it.
set -euo pipefail
cd "$(dirname "$0")/.."
case "${1:-}" in
  "" | -h | --help) sed -n '2,14p' "$0" | sed 's/^# \{0,1\}//'; exit 0 ;;
esac
seconds=$(awk -v hours="$1" 'BEGIN { s = int(hours * 3600); if (s < 1) exit 1; print s }') ||
  { echo "soak.sh: '$1' is not a number of hours" >&2; exit 2; }

readonly least=20        # seconds that are not worth another round
readonly around=20       # seconds to form a cluster, heal it and read everything back
readonly longest_sim=600 # of one round
readonly least_slopes=180 # thirds of less show nothing
chaos=build/test/tools/chaos/holdfast-chaos
daemon=build/test/tools/holdfastd/holdfastd
clock_shift=build/test/tools/chaos/clock_shift.so
declare -A passed=() skipped=()
failed=
unreached_slopes=
reached=" " # names of the scenarios that were begun
round=0

left() { echo $((end - SECONDS)); }

# A share of the time left, at least a second and at most so many.
share() { # one part in so many, at most
  local part=$(($(left) / $1))
  [ "$part" -ge 1 ] || part=1
  [ "$part" -le "$2" ] || part=$2
  echo "$part"
}

step() { # kind, command…
  local kind=$1 status=0
  shift
  "$@" || status=$?
  case $status in
    0) passed[$kind]=$((${passed[$kind]:-0} + 1)) ;;
    77) skipped[$kind]=$((${skipped[$kind]:-0} + 1)) ;;
    *) failed="$* (exit code $status)"; exit 1 ;;
  esac
}

# Seconds that the scenario takes by its own word; it may wait for conditions beyond that.
length_of() { # file, seed
  "$chaos" check --seed "$2" "$1" | sed -n 's/.* at least \([0-9]*\) s$/\1/p'
}

scenarios() { # seed
  local file length missed=()
  for file in $(printf '%s\n' tests/chaos/*.chaos | shuf --random-source=<(yes "$1")); do
    length=$(length_of "$file" "$1") || true # what cannot be read fails when it is run
    if [ $((${length:-0} + around)) -gt "$(left)" ]; then
      missed+=("$(basename "$file" .chaos)")
      continue
    fi
    reached+="$file "
    step scenario "$chaos" run --seed "$1" "$file"
  done
  [ "${#missed[@]}" -eq 0 ] || echo "-- not begun in round $round, for want of time: ${missed[*]}"
}

# One that begins no further trial after its share of the time, which --for tells it.
hunt() { # kind, script, arguments…
  local kind=$1 script=$2 part
  shift 2
  part=$(share 8 86400)
  [ "$part" -lt "$around" ] || step "$kind" python3 "tests/integration/$script" "$daemon" "$@" --for "$part"
}

slopes() {
  local part
  part=$(share 5 86400)
  if [ "$part" -lt "$least_slopes" ]; then
    unreached_slopes="not reached: the slope check, which takes $least_slopes s and a fifth of the time"
    return
  fi
  step slopes python3 tests/soak/slope_check.py "$daemon" build/test/tools/holdfast/holdfast \
    --minutes "$((part / 60))"
}

closing() {
  local status=$? file kind never=() counts=()
  for file in tests/chaos/*.chaos; do
    case $reached in *" $file "*) ;; *) never+=("$(basename "$file" .chaos)") ;; esac
  done
  [ -z "$unreached_slopes" ] || echo "$unreached_slopes"
  [ "${#never[@]}" -eq 0 ] || echo "not reached: ${#never[@]} scenarios: ${never[*]}"
  for kind in mutants slopes operating pairs upgrades races simulator kill9 power-cuts joins address files rotations cut-rotations scenario; do
    counts+=("$kind ${passed[$kind]:-0} passed ${skipped[$kind]:-0} skipped,")
  done
  [ -z "$failed" ] || echo "FAILED: $failed"
  echo "soak: $round rounds in $((SECONDS - begun)) of $seconds s: ${counts[*]} ${#never[@]} scenarios not reached," \
    "$([ -n "$failed" ] && echo 'one failure' || { [ "$status" -eq 0 ] && echo 'no failure' || echo 'ended early'; })"
  exit "$status"
}

./tools/deps.sh soak
[ -f build/test/build.ninja ] || { mkdir -p build; meson setup build/test -Dunsafe_faults=true >/dev/null; }
ninja -C build/test
begun=$SECONDS
end=$((SECONDS + seconds))
trap closing EXIT
trap 'exit 130' INT TERM
echo "== planted mistakes"
step mutants subprojects/raft/mutants/run.sh --for "$(share 7 86400)" --build build/test/subprojects/raft
step mutants subprojects/wal/mutants/run.sh --for "$(share 14 86400)" --build build/test/subprojects/wal
step mutants tests/mutants/run.py --for "$(share 28 86400)" build/test
echo "== slope check"
slopes
if [ "$(left)" -ge 3600 ]; then
  echo "== page, alerts and packages"
  step operating python3 tests/integration/page.py "$daemon" --timed
  step operating python3 tests/integration/alert_rules.py "$daemon" --prometheus
  step operating python3 tests/soak/alerts.py rules "$chaos"
  step operating python3 tests/soak/alerts.py load "$daemon" 12
  step operating python3 tests/package/installed.py build/test
  echo "== synchronous pairs"
  step pairs python3 tests/soak/pairs.py "$daemon" build/test/tools/holdfast/holdfast
  step pairs python3 tests/integration/standby_kills.py "$daemon" --kills 1000 --seed "$(date +%s)"
  echo "== upgrades"
  step upgrades python3 tests/integration/rolling_upgrade.py "$daemon" build/test/tools/holdfast/holdfast --quiet-machine
  step upgrades python3 tests/integration/mixed_versions.py "$daemon" --every-mix build/test/tools/holdfast/holdfast
fi
if [ "$(left)" -ge 5400 ]; then
  echo "== races"
  step races ./tools/races.sh --swarm "$(($(share 6 3600) / 60))"
fi
base=$(date +%s)
while [ "$round" -eq 0 ] || [ "$(left)" -ge "$least" ]; do
  round=$((round + 1))
  seed=$((base + round))
  echo "== round $round, $(left) s to go"
  step simulator build/test/subprojects/raft/sim/raft_sim --for "$(share 5 $longest_sim)s" --jobs 2 --seed-base "$seed"
  step kill9 python3 tests/integration/kill9.py "$daemon" --rounds 200 \
    --for "$(share 5 86400)" --seed "$seed"
  hunt power-cuts power_cuts.py build/test/subprojects/wal/tests/volatile_disk --members 3 --cuts 1000 --seed "$seed"
  hunt joins join_crash.py 1000 --seed "$seed"
  hunt address vip_faults.py --random 1000 --seed "$seed"
  hunt files files_crash.py --seed "$seed"
  if [ $((round % 2)) -eq 1 ]; then
    hunt rotations rotation.py --rotations 200 --seed "$seed"
  else
    hunt cut-rotations rotation_faults.py "$clock_shift" --long --seed "$seed"
  fi
  scenarios "$seed"
done
