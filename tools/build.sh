#!/usr/bin/env bash
# Configures and compiles one of the project's standard builds.
#
#   tools/build.sh PROFILE FOLDER [TARGET...]
#
#   quick      light optimisation, for the demo and the gate, which share one folder
#   release    full optimisation, for the soak and the bench
#   sanitize   AddressSanitizer and UndefinedBehaviorSanitizer
#   editor     compiles nothing, and lists the flags of each source for clangd; FOLDER defaults to the one in .clangd
#
# TARGET is a path in the build folder, such as tools/holdfastd/holdfastd. The default is everything, tests included.
set -euo pipefail
source_root=$(cd "$(dirname "$0")/.." && pwd)
usage() { sed -n '2,/^set /s/^# \{0,1\}//p' "$0"; }

case "${1:-}" in
  quick) options=(-Doptimization=g) ;;
  release) options=(-Doptimization=2) ;;
  editor)
    options=(-Doptimization=0 -Dunity=off)
    set -- editor "${2:-$source_root/build/editor}"
    "$source_root/tools/deps.sh" build ;;
  sanitize)
    # RapidJSON adds offsets to null pointers. The vptr check opens a pipe, and reports false errors where it cannot: in the
    # archive reader's sandbox and at the descriptor limit. GCC's shared UBSan runtime ignores log_path beside ASan.
    options=(-Doptimization=g '-Db_sanitize=address,undefined' -Db_lundef=false
      '-Dcpp_args=-g1 -fno-sanitize=pointer-overflow,vptr' '-Dcpp_link_args=-static-libasan -static-libubsan') ;;
  -h | --help) usage; exit 0 ;;
  *) usage >&2; exit 2 ;;
esac
profile=$1
folder=${2:?build.sh: name a build folder after the profile}
shift 2
options+=(-Dunsafe_faults=true)

# Warnings are errors only with tested compilers, so that a new warning elsewhere does not stop the demo.
case "$profile $(uname -m) $(${CXX:-c++} -dumpversion)" in
  "quick x86_64 16"*) options+=(-Dwerror=true) ;;
  *) options+=(-Dwerror=false) ;;
esac

# Meson looks for optional libraries only while it configures, and the gate installs more of them than the demo.
# It also lists the test files only then.
configure() {
  local wanted again=()
  wanted="${options[*]} $(pkg-config --list-all | sort | cksum) $(python3 "$source_root/tools/test_discovery.py" | cksum)"
  wanted+=" $(cat "$folder/python/installed" 2>/dev/null || true)"
  if [ -f "$folder/build.ninja" ]; then
    [ "$(cat "$folder/configured" 2>/dev/null)" != "$wanted" ] || return 0
    again=(--reconfigure)
  fi
  mkdir -p "$folder"
  if ! CXX_LD=${CXX_LD:-lld} meson setup "${again[@]}" "${options[@]}" "$folder" "$source_root" >"$folder/setup.log" 2>&1; then
    cat "$folder/setup.log" >&2
    exit 1
  fi
  echo "$wanted" >"$folder/configured"
}

# One compiler per processor, as long as each has the 2.5 GB that the largest unit needs.
job_count() {
  local by_memory
  by_memory=$(awk '/^MemAvailable/ { print int($2 / 2500000) }' /proc/meminfo)
  echo $((by_memory < 1 ? 1 : by_memory < $(nproc) ? by_memory : $(nproc)))
}

configure
if [ "$profile" = editor ]; then # sources include the generated headers
  mapfile -t headers < <(ninja -C "$folder" -t targets rule CUSTOM_COMMAND | grep -E '\.(h|hpp|inc)$')
  set -- build.ninja "${headers[@]}"
fi
NINJA_STATUS='[%f of %t steps, %e s] ' exec ninja -j "$(job_count)" -C "$folder" "$@"
