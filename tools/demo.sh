#!/usr/bin/env bash
# Installs what is needed, builds Holdfast, and shows a cluster of three at work on this machine.
#
#   ./tools/demo.sh [--from TARBALL] [--keep | --vip | --netboot]
#
# Three nodes on loopback addresses become one cluster; something is written; the active node is killed with -9;
# the next write succeeds on another node, and the time that took is shown; the dead node comes back, and the
# files of all three are equal byte for byte. Then an actor is killed, and its supervisor restarts it.
# No root is needed (but for installing packages). Everything lives in a temporary folder and is gone afterwards.
# --keep leaves the nodes running, and prints commands to use them and to stop them.
# --vip (root): three nodes and a client in network namespaces; the client writes through the virtual IP meanwhile.
# --netboot (root): BIOS and UEFI guests in QEMU boot Debian's installer, before and after the active host loses power.
# --from runs the programs of a tarball that tools/package.sh has made, so it needs no compiler.
# HOLDFAST_DEMO_BUILD names a build directory that is there already: nothing is installed or built then.
set -euo pipefail
caller=$PWD
case $0 in */*) script=$0 ;; *) script=./$0 ;; esac # as the caller can run it again
cd "$(dirname "$0")/.."
unset "${!RS_@}" # the caller's settings for a real cluster must not reach the demo's nodes

keep=no
variant=
tarball=
tarball_argument=
addresses=(127.0.0.11 127.0.0.12 127.0.0.13)
virtual=127.0.0.10 # a placeholder for the load balancer of a real cluster
build=${HOLDFAST_DEMO_BUILD:-$PWD/build/test} # a build that is there already may be named
work=
key=
pids=()

say() { printf '\n\033[1m%s\033[0m\n' "$*"; }
# With its own HOME, the CLI neither reads the caller's .drpclirc nor pins certificates there.
cli() { RS_ENDPOINT="https://$1:8092" RS_KEY=$key HOME=$work "$bin" "${@:2}"; }

# Prints its arguments as a command line, quoted where a shell needs it.
quoted() {
  local word words=() apostrophe="'\\''"
  for word in "$@"; do
    [[ $word =~ ^[[:alnum:]_./:,+@%-]+$ ]] || word="'${word//\'/"$apostrophe"}'"
    words+=("$word")
  done
  printf '%s\n' "${words[*]}"
}

exec 3>&1 # commands are shown also when their output goes elsewhere
show() { printf '$ holdfast %s\n' "$(quoted "${@:2}")" >&3; cli "$@"; }
url() { printf 'https://%s:8092' "${addresses[$1]}"; }

refuse() { echo "demo.sh: $1" >&2; exit 2; }

arguments() {
  while [ $# -gt 0 ]; do
    case "$1" in
      --keep) keep=yes ;;
      --vip | --netboot) variant=${variant:-${1#--}} ;;
      --from)
        shift
        [ -n "${1:-}" ] || refuse "--from needs the path of a tarball; ./tools/package.sh makes one"
        tarball_argument=$1
        case $1 in /*) tarball=$1 ;; *) tarball=$caller/$1 ;; esac ;;
      -h | --help) sed -n '2,/^set /s/^# \{0,1\}//p' tools/demo.sh; exit 0 ;;
      *) refuse "unknown argument '$1' (see --help)" ;;
    esac
    shift
  done
  [ "$keep" = no ] || [ -z "$variant" ] || echo "demo.sh: --keep has no effect with --$variant" >&2
}

unpack() {
  [ -f "$tarball" ] || refuse "there is no file $tarball; ./tools/package.sh makes a tarball"
  say "Unpacking $tarball"
  mkdir "$work/programs"
  tar -xf "$tarball" -C "$work/programs" --strip-components=1 --no-same-owner ||
    refuse "$tarball cannot be unpacked; it must be a complete holdfast-VERSION.tar.gz"
  bin=$work/programs/bin/holdfast
  daemon=$work/programs/bin/holdfastd
  [[ -f $bin && -f $daemon ]] || refuse "$tarball lacks bin/holdfastd or bin/holdfast; use the tarball of ./tools/package.sh"
  "$daemon" --version || refuse "the programs do not run here; use a tarball for this system, and a TMPDIR without noexec"
  if [ -n "$variant" ]; then
    ./tools/deps.sh "run-$variant"
  elif ! command -v curl >/dev/null; then
    ./tools/deps.sh run
  fi
}

# Copies lines; when there is none for half a minute it says that the work goes on.
with_signs_of_life() {
  local line state
  while :; do
    state=0
    IFS= read -r -t 30 line || state=$?
    if [ "$state" -eq 0 ]; then
      printf '%s\n' "$line"
    elif [ "$state" -gt 128 ]; then
      echo "still compiling, $SECONDS s after the start"
    else
      return 0
    fi
  done
}

compile() {
  [ -x "$build/tools/holdfastd/holdfastd" ] ||
    echo "The first build takes 10 to 25 CPU minutes, shared among $(nproc) processor(s). ./tools/test.sh reuses it."
  set -- tools/build.sh quick "$build" tools/holdfastd/holdfastd tools/holdfast/holdfast
  if [ -t 1 ]; then "$@"; else "$@" | with_signs_of_life; fi
}

build_it() {
  if [ -z "${HOLDFAST_DEMO_BUILD:-}" ]; then
    say "Looking for the packages that Holdfast is built with"
    ./tools/deps.sh build
    say "Building holdfastd and holdfast in $build"
    compile
    [ -e build/demo ] || ln -sfn test build/demo # scripts may look for the demo's programs there
  fi
  case $build in /*) ;; *) build=$PWD/$build ;; esac
  bin=$build/tools/holdfast/holdfast
  daemon=$build/tools/holdfastd/holdfastd
}

stop_all() {
  for pid in "${pids[@]}"; do kill "$pid" 2>/dev/null || true; done
  for pid in "${pids[@]}"; do wait "$pid" 2>/dev/null || true; done
  if [ -n "$work" ]; then rm -rf "$work"; fi
}

create_password() {
  head -c 18 /dev/urandom | base64 >"$work/password"
  key=rocketskates:$(cat "$work/password")
}

start() { # number of the node
  "$daemon" --base-root "$work/n$1" --static-ip "${addresses[$1]}" --drp-id "server-$1" --admin-password-file "$work/password" \
    >>"$work/n$1.log" 2>&1 3>&- &
  pids[$1]=$!
}

serves() { cli "${addresses[$1]}" -x info get >/dev/null 2>&1; }

wait_up() {
  for _ in $(seq 300); do
    if serves "$1"; then return; fi
    kill -0 "${pids[$1]}" 2>/dev/null || break
    sleep 0.1
  done
  echo "node $1 did not come up:" >&2; tail -n 20 "$work/n$1.log" >&2; exit 1
}

form() {
  say "Three nodes: ${addresses[*]}"
  for address in "${addresses[@]}"; do
    if (: <>"/dev/tcp/$address/8092") 2>/dev/null; then
      echo "demo.sh: $address:8092 is in use. Stop the holdfastd or the earlier demo that listens there, then try again." >&2
      exit 1
    fi
  done
  for n in 0 1 2; do start $n; done
  for n in 0 1 2; do wait_up $n; done
  say "The first becomes a cluster, the others join it"
  show "${addresses[0]}" ha init --name demo --load-balancer "$virtual" --no-join-token >/dev/null
  for n in 1 2; do
    echo "\$ holdfast ha join-token | holdfast -E $(url $n) ha join -"
    cli "${addresses[0]}" ha join-token | cli "${addresses[$n]}" ha join - >/dev/null
  done
  show "${addresses[0]}" ha peers -F table -J Name,ConsensusAddr,Passive,Offline
}

active() { # number of the active node, as a living one tells it
  local n
  for _ in $(seq 300); do
    for n in 0 1 2; do
      if curl -sk --noproxy '*' --max-time 1 -o /dev/null -f "https://${addresses[$n]}:8092/health/active"; then echo $n; return; fi
    done
    sleep 0.02
  done
  echo "no node is active" >&2; exit 1
}

write_on() { # node, name: one try
  curl -sk --noproxy '*' --max-time 2 -o /dev/null -f -u "$key" -H 'Content-Type: application/json' \
    -d "{\"Name\":\"$2\"}" "https://${addresses[$1]}:8092/api/v3/profiles"
}

now_ms() { date +%s%3N; }

kill_active() {
  local was n began attempt=0 # a write that timed out may have succeeded, so each attempt has its own name
  was=$(active)
  say "A write, then kill -9 of the active node (${addresses[$was]})"
  show "${addresses[$was]}" profiles create '{"Name": "greeting", "Params": {"text": "hello"}}' >/dev/null
  kill -9 "${pids[$was]}"
  began=$(now_ms)
  wait "${pids[$was]}" 2>/dev/null || true
  while :; do
    for n in 0 1 2; do
      if [ "$n" != "$was" ] && write_on "$n" "after-the-kill-$((++attempt))"; then
        echo "The next write succeeded $(($(now_ms) - began)) ms after the kill, on ${addresses[$n]}."
        say "What was written before is there"
        show "${addresses[$n]}" profiles get greeting param text
        dead=$was
        return
      fi
    done
    [ $(($(now_ms) - began)) -lt 30000 ] || { echo "no write in 30 s" >&2; exit 1; }
  done
}

digests() { # node
  (cd "$work/n$1/wal" && sha256sum base.* log.* | sha256sum | cut -d' ' -f1)
}

come_back() {
  say "The dead node comes back; the files of all three"
  start "$dead"
  wait_up "$dead"
  # The cluster also writes by itself, so the digests that are printed must be the ones that were compared.
  local n equal=no sums=()
  for _ in $(seq 300); do
    for n in 0 1 2; do sums[n]=$(digests $n 2>/dev/null) || sums[n]="the files of node $n cannot be read"; done
    if [ "${sums[0]}" = "${sums[1]}" ] && [ "${sums[1]}" = "${sums[2]}" ]; then equal=yes; break; fi
    sleep 0.1
  done
  for n in 0 1 2; do echo "${addresses[$n]}  ${sums[n]}"; done
  [ "$equal" = yes ] || { echo "the files differ" >&2; exit 1; }
  show "${addresses[0]}" ha verify -F summary
}

kill_actor() {
  local n address restarted='actor.api.Restarts > 0 && (actor.api.State == "idle" || actor.api.State == "working")'
  n=$(active)
  address=${addresses[$n]}
  say "Each daemon consists of actors. One is killed on the active node ($address), and its supervisor restarts it"
  show "$address" actors kill api --on "server-$n" --why demo -F summary
  show "$address" console --for 15s --until "node.Name != \"server-$n\" || $restarted" ||
    { echo "the actor api was not restarted" >&2; exit 1; }
  show "$address" actors -F table -J Name,State,Restarts
  say "The same process accepts writes again"
  kill -0 "${pids[$n]}"
  show "$address" profiles create after-the-restart -F table -J Name
}

write_cli_script() {
  local endpoint
  endpoint=$(url "$(active)")
  cat >"$work/cli.sh" <<TXT
# Runs the CLI against the demo's cluster, whatever settings the caller has for another one.
holdfast() (
  unset RS_KEY \$(env | sed -n 's/^\(RS_[A-Z0-9_]*\)=.*/\1/p')
  RS_ENDPOINT=$endpoint RS_KEY=$(quoted "$key") HOME=$(quoted "$work") $(quoted "$bin") "\$@"
)
TXT
}

write_stop_script() {
  cat >"$work/stop.sh" <<TXT
# Stops the demo's nodes and deletes their files.
work=$(quoted "$work")
is_node() { grep -qsaF "\$work/" "/proc/\$1/cmdline"; } # the ID of a node that has exited may belong to another process
for pid in ${pids[*]}; do if is_node "\$pid"; then kill "\$pid"; fi; done
for pid in ${pids[*]}; do while is_node "\$pid"; do sleep 0.1; done; done
rm -rf "\$work"
TXT
}

leave_running() {
  write_cli_script
  write_stop_script
  trap - EXIT
  say "The nodes are still running, as processes ${pids[*]}"
  cat <<TXT
Try these commands. The first defines holdfast as a shell function that connects to this cluster.
  . $(quoted "$work/cli.sh")
  holdfast status
  holdfast console actors
  holdfast journal
  holdfast trace probe
  holdfast machines create m1
  holdfast ha transfer
To stop the nodes and delete their files:
  sh $(quoted "$work/stop.sh") && unset -f holdfast
TXT
}

finish() {
  local again
  stop_all
  trap - EXIT
  again=$(quoted "$script" ${tarball:+--from "$tarball_argument"} --keep)
  if [ -n "$tarball" ]; then
    again="${TMPDIR:+TMPDIR=$(quoted "$TMPDIR") }$again" # the default folder may be mounted noexec
  else
    again="${HOLDFAST_DEMO_BUILD:+HOLDFAST_DEMO_BUILD=$(quoted "$HOLDFAST_DEMO_BUILD") }$again"
  fi
  say "The nodes are stopped, and their files are deleted"
  printf 'To try holdfast yourself, run the demo again and keep its cluster:\n  %s\n' "$again"
}

main() {
  arguments "$@"
  [ -z "$variant" ] || [ -n "$tarball" ] || exec python3 "tools/demo_$variant.py"
  trap stop_all EXIT
  work=$(cd "$caller" && realpath "$(mktemp -d "${TMPDIR:-/tmp}/holdfast-demo.XXXXXX")")
  if [ -n "$tarball" ]; then unpack; else build_it; fi
  if [ -n "$variant" ]; then
    python3 "tools/demo_$variant.py" "$daemon" "$bin"
    return
  fi
  create_password
  form
  kill_active
  come_back
  kill_actor
  if [ "$keep" = yes ]; then leave_running; else finish; fi
}

main "$@"
