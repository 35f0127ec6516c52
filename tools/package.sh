#!/usr/bin/env bash
# Makes the Debian packages holdfastd, holdfast and holdfast-chaos, a relocatable tarball and a container image, and prints their paths.
#
#   ./tools/package.sh [--from BUILD] [--revision N] [FOLDER]
#
#   FOLDER         where they go; build/packages unless told
#   --from BUILD   packs the programs of that Meson build instead of compiling, which takes 25 to 45 minutes of CPU
#   --revision N   of the packages, behind the version of meson.build; 1 unless told. apt upgrades to a higher one
#
# The same commit gives the same bytes: every time in the packages is that of the last commit, or SOURCE_DATE_EPOCH.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
out=$root/build/packages
revision=1
built=
while [ $# -gt 0 ]; do
  case "$1" in
    --from) shift; built=$(realpath "${1:?package.sh: --from needs a folder}") ;;
    --revision) shift; revision=${1:?package.sh: --revision needs a number} ;;
    -h | --help) sed -n '2,10p' "$0" | sed 's/^# \{0,1\}//'; exit 0 ;;
    -*) echo "package.sh: unknown option '$1' (see --help)" >&2; exit 2 ;;
    *) out=$(realpath -m "$1") ;;
  esac
  shift
done
# The loader may prefer the C++ library of a newer compiler, which the servers do not have.
debians=$root/build/debian-libraries
mkdir -p "$debians"
ln -sf "$(dpkg-query -L "libstdc++6:$(dpkg --print-architecture)" | grep -E '/libstdc\+\+\.so\.6\.[0-9.]+$')" "$debians/libstdc++.so.6"
debians+=:/usr/lib/$(uname -m)-linux-gnu
for program in ${built:+holdfastd/holdfastd holdfast/holdfast chaos/holdfast-chaos chaos/clock_shift.so chaos/simulation.so}; do
  [ -f "$built/tools/$program" ] ||
    { echo "package.sh: $built lacks tools/$program: run meson compile -C $built holdfastd holdfast chaos" >&2; exit 1; }
  [[ $(LD_LIBRARY_PATH=$debians ldd "$built/tools/$program" 2>&1) != *"not found"* ]] ||
    { echo "package.sh: $built/tools/$program needs newer libraries than Debian's: leave out --from" >&2; exit 1; }
done

"$root/tools/deps.sh" package >&2
umask 022
version=$(sed -n "s/^  version: '\(.*\)',$/\1/p" "$root/meson.build")
: "${SOURCE_DATE_EPOCH:=$(git -C "$root" log -1 --format=%ct 2>/dev/null || stat -c %Y "$root/CHANGELOG.md")}"
export SOURCE_DATE_EPOCH
HOLDFAST_COMMIT=$("$root/tools/commit.sh") # the copy has no .git
CCACHE_DIR=$(ccache --get-config cache_dir) # debhelper may change HOME
export HOLDFAST_COMMIT CCACHE_DIR
distribution=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release | tr -d '"')
: "${distribution:=unstable}"
if [ -n "$built" ]; then
  work=$(mktemp -d)
else # the same path in every run, because it is part of ccache's keys
  work=$root/build/package-work
  mkdir -p "$root/build"
  exec 9>"$work.lock"
  flock --nonblock 9 || { echo "package.sh: another run is building in $work" >&2; exit 1; }
  rm -rf "$work"
fi
trap 'rm -rf "$work"' EXIT
tree=$work/holdfast-$version
mkdir -p "$tree" "$out"
tar -c -C "$root" --exclude='./build*' --exclude=./.git --exclude=./.cache --exclude=__pycache__ --mtime="@$SOURCE_DATE_EPOCH" . |
  tar -x -C "$tree" --no-same-owner
cp -r "$tree/tools/package/debian" "$tree/debian"
cat >"$tree/debian/changelog" <<END
holdfast ($version-$revision) $distribution; urgency=medium

  * Built from the source tree. What has changed is in changelog.gz.

 -- $(sed -n 's/^Maintainer: //p' "$tree/debian/control")  $(date -u -R -d "@$SOURCE_DATE_EPOCH")
END

(cd "$tree" && HOLDFAST_BUILT=$built dpkg-buildpackage --build=binary --no-sign --no-pre-clean) >"$out/package.log" 2>&1 || {
  tail -n 30 "$out/package.log" >&2
  echo "package.sh: no packages were made; the whole output is in $out/package.log" >&2
  exit 1
}
name=holdfast-$version-$revision-$distribution-$(dpkg --print-architecture)
LD_LIBRARY_PATH=$debians "$tree/tools/package/tarball.sh" "$tree/debian" "$work/$name"
"$tree/tools/package/image.sh" "$work/$name.tar.gz" "$work/$name.image.tar"
for package in "$work"/*.deb "$work"/*.tar.gz "$work"/*.image.tar; do
  mv "$package" "$out/"
  echo "$out/$(basename "$package")"
done
