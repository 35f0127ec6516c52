#!/usr/bin/env bash
# Looks for data races: builds the daemon with ThreadSanitizer and runs tests of every room on it (docs/internals/testing.md, "Races").
#
#   ./tools/races.sh [--build-only] [--swarm MINUTES] [NAME…]
#
# NAME chooses among the runs that tests/soak/races.py lists; --swarm adds so many minutes of the scenario swarm-of-three.
# The first build takes a quarter of an hour on two cores, the runs as long. Exit status 0: no report, and the planted race was found.
set -euo pipefail
cd "$(dirname "$0")/.."
case "${1:-}" in
  -h | --help) sed -n '2,7p' "$0" | sed 's/^# \{0,1\}//'; exit 0 ;;
esac
build=build/tsan
caf=$PWD/build/tsan-caf

# Mailboxes order what actors share. The sanitizer does not see that in Debian's library, so the library is built once more.
fetch_caf() {
  mkdir -p "$caf/lists/partial" "$caf/sources"
  local file
  for file in /etc/apt/sources.list /etc/apt/sources.list.d/debian.sources; do
    [ ! -f "$file" ] || sed -e 's/^Types: .*/Types: deb-src/' -e '/^deb-src /d' -e 's/^deb /deb-src /' "$file" \
      >"$caf/sources/$(basename "$file")"
  done
  local apt=(apt-get -qq -o Dir::Etc::SourceList=/dev/null -o "Dir::Etc::SourceParts=$caf/sources"
    -o "Dir::State::Lists=$caf/lists" -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= -o APT::Sandbox::User=root)
  "${apt[@]}" update
  (cd "$caf" && "${apt[@]}" source --tar-only --download-only actor-framework) || true # Debian's own part is not needed
  tar -xf "$caf"/actor-framework_*.orig.tar.gz -C "$caf" --strip-components=1 --wildcards '*/libcaf_core/src'
}

build_caf() {
  local name
  name=$(basename "$(readlink -f "$(g++ -print-file-name=libcaf_core.so)")")
  [ ! -f "$caf/$name" ] || return 0
  fetch_caf
  # CAF uses uint64_t without its header, which libstdc++ does not include indirectly from GCC 13 on. It also forms a reference
  # from a null pointer to an empty tuple, at which the library's assertions would abort.
  find "$caf/libcaf_core/src" -name '*.cpp' -print0 |
    xargs -0 -P "$(nproc)" -I{} g++ -std=c++17 -include cstdint -D_GLIBCXX_NO_ASSERTIONS -w -O0 -g1 -fPIC -fsanitize=thread -c {} -o {}.o
  find "$caf/libcaf_core/src" -name '*.o' -print0 |
    xargs -0 g++ -shared -fsanitize=thread -pthread "-Wl,-soname,$name" -o "$caf/$name"
}

./tools/deps.sh all
build_caf
[ -f "$build/build.ninja" ] || meson setup "$build" -Db_sanitize=thread -Doptimization=1 -Dunsafe_faults=true \
  -Dcpp_args='-g1 -Wno-tsan' -Dcpp_link_args="-Wl,-rpath,$caf" >/dev/null
ninja -C "$build" tools/holdfastd/holdfastd tools/chaos/holdfastd-unsafe tests/unit/runtime/unit_{runtime,tasks} | tail -n 1
[ "${1:-}" != --build-only ] || exit 0
tools/install_python.sh build/test
tools/build.sh quick build/test tools/holdfast/holdfast chaos
ln -sf "$PWD/build/test/tools/holdfast/holdfast" "$build/tools/holdfast/holdfast" # tests look for it beside the daemon
exec build/test/python/bin/python3 tests/soak/races.py "$build" build/test "$@"
