#!/bin/sh
# Builds an earlier release for the mixed-version tests and prints the path of its daemon, FOLDER/holdfastd-RELEASE.
# From 0.2.0 on it also builds the CLI, FOLDER/holdfast-RELEASE. Later calls reuse the result.
#
#   tests/previous/build.sh FOLDER [0.1.0|0.2.0|0.3.0|0.4.0|0.5.0]      (default: 0.1.0)
#
# Exit status 77 where the release's commit is not at hand (a shallow clone, a source archive).
set -eu
release=${2:-0.1.0}
optimization=0 # from 0.4.0 on, -Og compiles faster, because it has a precompiled header
case $release in # the daemon comes last: its presence marks a complete build
  0.1.0) commit=323d1e51464a51228886da99bb66209f520532b5 programs="holdfastd" ;;
  0.2.0) commit=0a671f55a21daf92eecace25668c2ee33072b72f programs="holdfast holdfastd" ;;
  0.3.0) commit=201f2c051d6cf225c2e056cbb3d66fb0e842f085 programs="holdfast holdfastd" ;;
  0.4.0) commit=849f7241d32ab53222297c23e7374cd1e670d6dd programs="holdfast holdfastd" optimization=g ;;
  0.5.0) commit=f4cdc3d873528fd388c07da160c6f4e9b6123f10 programs="holdfast holdfastd" optimization=g ;;
  *) echo "build.sh: unknown release $release" >&2; exit 64 ;;
esac
here=$(cd "$(dirname "$0")/../.." && pwd)
mkdir -p "${1:?build.sh: needs a folder}"
folder=$(cd "$1" && pwd)
daemon=$folder/holdfastd-$release
exec 9>"$folder/lock" # whoever comes second waits for the first
flock 9
[ ! -x "$daemon" ] || { echo "$daemon"; exit 0; }

git -C "$here" cat-file -e "$commit^{commit}" 2>/dev/null || {
  echo "version $release cannot be built: its commit $commit is not in this repository" >&2
  exit 77
}
work=$(mktemp -d "$folder/work.XXXXXX")
trap 'rm -rf "$work"' EXIT
mkdir "$work/source"
git -C "$here" archive "$commit" | tar -x -C "$work/source"
# These releases ask for doctest as a dependency, which Meson finds on Debian only through cmake. No test is built here.
printf 'Name: doctest\nDescription: header only\nVersion: 2.4\n' >"$work/doctest.pc"
export PKG_CONFIG_PATH="$work${PKG_CONFIG_PATH:+:$PKG_CONFIG_PATH}"
# They were released with Debian's compiler and Python.
export PATH="/usr/bin:$PATH"
set --
for program in $programs; do set -- "$@" "tools/$program/$program"; done
{
  meson setup "$work/build" "$work/source" -Doptimization="$optimization" -Dwerror=false &&
    ninja -C "$work/build" -j "${JOBS:-$(nproc)}" "$@"
} >"$folder/build.log" 2>&1 || {
  tail -n 30 "$folder/build.log" >&2
  exit 1
}
for program in $programs; do mv "$work/build/tools/$program/$program" "$folder/$program-$release"; done
echo "$daemon"
