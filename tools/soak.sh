#!/usr/bin/env bash
# Runs the long tests, on a fully optimised build.
#
#   ./tools/soak.sh all               every part once; required before a release
#   ./tools/soak.sh [HOURS] PART...   these parts once; HOURS (default 1) scales the slope check and the randomised parts
#   ./tools/soak.sh HOURS             the parts that fit in that time, then the randomised ones in rounds until it is over
#   ./tools/soak.sh --list            the parts
#
# The last line counts what passed, was skipped and was not reached. The first failure stops the run with exit status 1 and
# prints the command that repeats it. A missed speed target is printed as a figure and is not a failure.
set -euo pipefail
cd "$(dirname "$0")/.."

# Name, estimated minutes on two cores ("-" for a part that takes a share of the time left), description.
readonly parts='
mutants         -   planted faults in raft, wal and the actors, which the tests must catch
slopes          -   memory, descriptors and disk use must not grow under steady load
full-size      120  every test at full size on a real disk, with floods, swarms and the Python client
upgrades        50  mixed clusters with releases 0.1.0 to 0.5.0
compatibility   45  every command and GET route gives the same results as in the previous release
tests-of-0.3.0  10  the integration tests of that release pass with this build
tests-of-0.4.0  12  the same for that release
tests-of-0.5.0  20  the same for that release
sanitize        35  the integration tests of the daemon under ASan and UBSan
sanitize-units  15  libraries, decoders and the store under ASan and UBSan
analyzer        20  lint with the static analyzer of clang
operating       55  web UI, alerts with Prometheus, and packages under systemd
pairs           25  synchronous pairs under long loads and 1,000 kills
operators       30  200 sequences of backups, restores, promotions and other operator actions
services        40  306 faults around a fenced service, and the examples under systemd
patroni         6   Patroni and PostgreSQL through failures of members and of the primary
exhaustion      15  members with 512 MiB of memory and 1 GiB of disk take 20 GiB, fill up, restart and are emptied
space            3  members with unequal ext4 and btrfs disks fill, fail in turn and are emptied, beside slow readers
job-history     15  400,000 jobs with 3 KB logs and default settings
liveness        20  500 simulated runs in which a healed majority must serve
reports        120  1,000 simulated runs in which administrators act on every permission and remedy
partial         45  every actor and resource fails on one, two and all members
netboot         15  BIOS and UEFI guests boot the Debian installer before and after a failover
installation   100  guests are discovered, get Debian 12 and 13, and run a task, through power losses
agent           20  agents run tasks that print without pause through 100 failovers
presets         10  the simulator, and every fault around the virtual IP, with the lan and wan timings
races           45  the daemon under ThreadSanitizer
fresh-root      90  demo, gate, packages and tarball in minimal Debian 12 and 13 roots
simulator       -   randomised: the consensus simulator
simulation      -   randomised: whole clusters in the deterministic simulation
kill9           -   randomised: kill -9 under load
power-cuts      -   randomised: power cuts of three members
joins           -   randomised: interrupted joins
address         -   randomised: faults around the virtual IP
files           -   randomised: interrupted file transfers
rotations       -   randomised: CA rotations under load
cut-rotations   -   randomised: interrupted CA rotations
scenario        -   randomised: every chaos scenario'
names() { awk "NF && ($1) { print \$1 }" <<<"$parts"; } # of the parts that meet this awk condition

case "${1:-}" in
  "" | -h | --help) sed -n '2,/^set /s/^# \{0,1\}//p' "$0"; exit 0 ;;
  --list) echo "part            min description$parts"; exit 0 ;;
esac
seconds=3600
chosen=()
for word in "$@"; do
  if [ "$word" = all ]; then
    mapfile -t chosen < <(names 1)
  elif grep -qxF -- "$word" <(names 1); then
    chosen+=("$word")
  elif ! seconds=$(awk -v hours="$word" 'BEGIN { s = int(hours * 3600); if (s < 1) exit 1; print s }'); then
    echo "soak.sh: '$word' is neither a number of hours nor a part (see --list)" >&2
    exit 2
  fi
done

readonly least=20        # seconds that are not worth another round
readonly around=20       # seconds to form a cluster, heal it and read everything back
readonly longest_sim=600 # of one round
readonly least_slopes=180 # thirds of less show nothing
build=build/release
chaos=$build/tools/chaos/holdfast-chaos
daemon=$build/tools/holdfastd/holdfastd
cli=$build/tools/holdfast/holdfast
pytest=(python3 -m pytest --verbose "--build=$build")
declare -A passed=() skipped=()
failed=
reached=" " # names of the scenarios that were begun
round=0
seed=$(date +%s)
export HOLDFAST_SOAK=1

# A part that was asked for by name is never left out for lack of time.
by_name() { [ "${#chosen[@]}" -gt 0 ]; }

left() { if by_name; then echo "$seconds"; else echo $((begun + seconds - SECONDS)); fi; }

# A share of the time left, at least a second and at most so many.
share() { # one part in so many, at most
  local part=$(($(left) / $1))
  [ "$part" -ge 1 ] || part=1
  [ "$part" -le "$2" ] || part=$2
  echo "$part"
}

step() { # command…, counted for the part $kind
  local status=0
  PYTHONUNBUFFERED=1 "$@" 2>&1 | tee "$output" || status=$?
  case $status in
    0) # a step that passes has a line for each test in it that was skipped
      passed[$kind]=$((${passed[$kind]:-0} + 1))
      skipped[$kind]=$((${skipped[$kind]:-0} + $(grep -cE '^skipped(:| in )' "$output" || true))) ;;
    77) skipped[$kind]=$((${skipped[$kind]:-0} + 1)) ;;
    *) failed="HOLDFAST_SOAK=1 $* (exit code $status)"; exit 1 ;;
  esac
}

# Seconds that the scenario takes by its own word; it may wait for conditions beyond that.
length_of() { # file
  "$chaos" check --seed "$seed" "$1" | sed -n 's/.* at least \([0-9]*\) s$/\1/p'
}

scenarios() {
  local file length missed=()
  for file in $(printf '%s\n' tests/chaos/*.chaos | shuf --random-source=<(yes "$seed")); do
    length=$(length_of "$file") || true # what cannot be read fails when it is run
    if ! by_name && [ $((${length:-0} + around)) -gt "$(left)" ]; then
      missed+=("$(basename "$file" .chaos)")
      continue
    fi
    reached+="$file "
    step "$chaos" run --seed "$seed" "$file" --report-times
  done
  [ "${#missed[@]}" -eq 0 ] || echo "-- not begun in round $round, for want of time: ${missed[*]}"
}

simulations() {
  local seeds=$(($(share 8 86400) / 70)) # each takes 70 s for all scenarios
  if [ "$seeds" -gt 0 ] || by_name; then
    step "$chaos" run --simulate --seed "$((seed * 1000))" --seeds "$((seeds + 1))" tests/chaos/simulated/*.chaos
  fi
}

integration() { step python3 "tests/integration/$1" "$daemon" "${@:2}"; } # script, arguments…

# One that begins no further trial after its share of the time, which --for tells it.
hunt() { # script, arguments…
  local part
  part=$(share 8 86400)
  if by_name || [ "$part" -ge "$around" ]; then integration "$@" --seed "$seed" --for "$part"; fi
}

mutants() { # one part in so many of the time, runner, arguments…
  if by_name; then step "${@:2}"; else step "$2" --for "$(share "$1" 86400)" "${@:3}"; fi
}

slopes() {
  local part
  part=$(share 5 86400)
  if [ "$part" -lt "$least_slopes" ]; then
    by_name || return 0
    part=$least_slopes
  fi
  step python3 tests/soak/slope_check.py "$daemon" "$cli" --minutes "$((part / 60))"
}

suite() { # options of meson test
  step env HOLDFAST_TEST_DISK=1 meson test -C "$build" --no-rebuild --print-errorlogs --timeout-multiplier 20 "$@"
  passed[$kind]=$((passed[$kind] - 1)) # the summary counts instead, because it names the skipped tests
  step python3 tools/test_summary.py "$build/meson-logs/testlog.json"
}

run_part() {
  kind=$1
  echo "== $kind"
  case $kind in
    mutants)
      mutants 7 subprojects/raft/mutants/run.sh
      mutants 14 subprojects/wal/mutants/run.sh
      mutants 28 tests/mutants/run.py "$build" ;;
    slopes) slopes ;;
    full-size) suite --no-suite upgrades --no-suite check ;;
    upgrades) suite --suite upgrades ;;
    compatibility) step tests/isolate.sh "${pytest[@]}" tests/previous/same_commands.py ;;
    tests-of-*) step python3 tests/previous/earlier_tests.py "$build" "${kind#tests-of-}" ;;
    sanitize) step env -u HOLDFAST_SOAK tools/sanitize.sh daemon ;;
    sanitize-units) step env -u HOLDFAST_SOAK tools/sanitize.sh units ;;
    analyzer) step python3 tools/lint.py --analyzer "$build" ;;
    operating)
      step env HOLDFAST_QUIET_MACHINE=1 "${pytest[@]}" tests/integration/monitoring/test_page.py
      integration monitoring/alert_rules.py --prometheus
      step python3 tests/soak/alerts.py rules "$chaos"
      step python3 tests/soak/alerts.py load "$daemon" 12
      step "${pytest[@]}" tests/package/test_one_command.py
      step "${pytest[@]}" tests/package/test_unattended.py
      step "${pytest[@]}" tests/package/test_installed.py ;;
    space) step tests/isolate.sh "${pytest[@]}" tests/soak/test_unequal_members.py ;;
    pairs)
      step python3 tests/soak/pairs.py "$daemon" "$cli"
      integration pairs/standby_kills.py --kills 1000 --seed "$seed" ;;
    operators) integration recovery/operator_model.py "$cli" "$seed" --count 200 --jobs 6 ;;
    services)
      step python3 tests/chaos/service_copies.py "$daemon" "$cli" --rounds 34 --seed "$seed"
      step "${pytest[@]}" tests/package/test_services.py ;;
    patroni) step "${pytest[@]}" tests/clients/test_patroni.py ;;
    exhaustion) step python3 tests/soak/exhaustion.py "$daemon" "$cli" ;;
    job-history) integration api/job_history.py "$cli" ;;
    liveness) step "$chaos" run --simulate --seed "$((seed * 1000))" --seeds 500 tests/chaos/simulated/liveness.chaos ;;
    reports) step "$chaos" run --simulate --seed "$((seed * 1000))" --seeds 250 tests/chaos/simulated/reports*.chaos ;;
    partial) step python3 tests/chaos/partial_failures.py "$daemon" "$cli" "$build/tests/chaos/sync_delay.so" --jobs 3 ;;
    presets)
      for preset in lan wan; do
        step "$build/subprojects/raft/sim/raft_sim" --for "$(share 30 $longest_sim)s" --jobs 2 --seed-base "$seed" --timing "$preset"
        integration vip/vip_faults.py --timing "$preset" --part faults
      done ;;
    netboot) step python3 tools/demo_netboot.py "$daemon" "$cli" ;;
    installation)
      step python3 tests/soak/installation.py "$daemon" "$cli" build/debian-cache 12 BIOS
      step python3 tests/soak/installation.py "$daemon" "$cli" build/debian-cache 13 UEFI ;;
    agent) integration provisioning/agent_failover.py "$cli" --kills 100 --seed "$seed" ;;
    races) step tools/races.sh --swarm "$(($(share 6 3600) / 60))" ;;
    fresh-root) step tests/package/fresh_root.sh ;;
    simulator) step "$build/subprojects/raft/sim/raft_sim" --for "$(share 5 $longest_sim)s" --jobs 2 --seed-base "$seed" --timing default ;;
    simulation) simulations ;;
    kill9) integration storage/kill9.py --rounds 200 --for "$(share 5 86400)" --seed "$seed" ;;
    power-cuts) hunt storage/power_cuts.py "$build/subprojects/wal/tests/volatile_disk" --members 3 --cuts 1000 ;;
    joins) hunt cluster/join_crash.py 1000 ;;
    address) hunt vip/vip_faults.py --random 1000 ;;
    files) hunt files/files_crash.py ;;
    rotations) hunt trust/rotation.py --rotations 200 ;;
    cut-rotations) hunt trust/rotation_faults.py "$build/tools/chaos/clock_shift.so" --long ;;
    scenario) scenarios ;;
  esac
}

fill_the_time() {
  local name minutes
  for name in $(names '!/randomised/'); do
    minutes=$(awk -v name="$name" '$1 == name { print $2 }' <<<"$parts")
    # No single part may take more than half of what is left.
    if [ "$minutes" = - ] || [ $((minutes * 120)) -le "$(left)" ]; then run_part "$name"; fi
  done
  while [ "$round" -eq 0 ] || [ "$(left)" -ge "$least" ]; do
    round=$((round + 1))
    seed=$((seed + 1))
    echo "== round $round, $(left) s to go"
    for name in $(names /randomised/); do run_part "$name"; done
  done
}

closing() {
  local status=$? file name never=() unreached=() counts=()
  rm -f "$output"
  for name in ${chosen[*]:-$(names 1)}; do
    if [ -n "${passed[$name]:-}${skipped[$name]:-}" ]; then
      counts+=("$name ${passed[$name]:-0} passed ${skipped[$name]:-0} skipped,")
    elif [ "$status" -eq 0 ] || [ "$name" != "${kind:-}" ]; then
      unreached+=("$name")
    fi
    [ "$name" = scenario ] || continue
    for file in tests/chaos/*.chaos; do
      case $reached in *" $file "*) ;; *) never+=("$(basename "$file" .chaos)") ;; esac
    done
  done
  [ "${#unreached[@]}" -eq 0 ] || echo "not reached: ${#unreached[@]} parts: ${unreached[*]}"
  [ "${#never[@]}" -eq 0 ] || echo "not reached: ${#never[@]} scenarios: ${never[*]}"
  [ -z "$failed" ] || echo "FAILED: $failed"
  echo "soak: $((SECONDS - begun)) s: ${counts[*]} ${#unreached[@]} parts and ${#never[@]} scenarios not reached," \
    "$([ -n "$failed" ] && echo 'one failure' || { [ "$status" -eq 0 ] && echo 'no failure' || echo 'ended early'; })"
  exit "$status"
}

./tools/deps.sh soak
tools/install_python.sh "$build"
PATH=$PWD/$build/python/bin:$PATH
for name in ${chosen[*]:-all}; do
  case $name in
    sanitize* | races | fresh-root) ;; # these make their own builds
    *) CXX="ccache /usr/bin/g++" tools/build.sh release "$build"; break ;; # the compiler of the packages
  esac
done
begun=$SECONDS
output=$(mktemp) # of the current step
trap closing EXIT
trap 'exit 130' INT TERM
if by_name; then
  for name in "${chosen[@]}"; do run_part "$name"; done
else
  fill_the_time
fi
