#!/usr/bin/env bash
# Runs the README's commands on a clone of HEAD in minimal Debian systems, then a cluster from the packages made there.
#
#   fresh_root.sh [--keep DIR] [--steps STEP,…] [RELEASE…]      bookworm and trixie by default
#   fresh_root.sh --keep DIR RELEASE -- COMMAND…                runs one command in the clone instead
#
#   --keep DIR   keeps the roots in DIR and reuses them. The clone, DIR/RELEASE/srv/holdfast, is reset to HEAD; its builds stay
#   --steps      demo, test, package: the scripts of those names in tools/
#                install: main_job.py in new roots without sources or build tools, from the packages and from the tarball
#
# Needs root and a Debian mirror. Exit status: 0 when every step passed, 77 when something could not run here.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
repository=$(realpath "$here/../..")
enter=$here/enter_root.sh
roots=
steps=(demo test package install)
releases=()

usage() { echo "fresh_root.sh: $1 (see --help)" >&2; exit 2; }
skip() { echo "skipped: $1"; exit 77; }

make_base() {
  [ ! -d "$base" ] || return 0
  echo "== $release: making a minimal root"
  rm -rf --one-file-system "$base.new"
  unshare --mount mmdebstrap --quiet --mode=root --variant=minbase --include=git --dpkgopt=force-unsafe-io \
    --aptopt="Acquire::Languages \"none\"; $(apt-config dump Acquire::http Acquire::https)" "$release" "$base.new"
  mv "$base.new" "$base"
}

copy_base() { # destination
  rm -rf --one-file-system "$1" "$1.new" && cp -a --reflink=auto "$base" "$1.new" && mv "$1.new" "$1"
}

update_clone() {
  [ -d "$clone" ] || git clone --quiet --no-checkout "file://$repository" "$clone"
  git -C "$clone" fetch --quiet "file://$repository" HEAD
  git -C "$clone" checkout --quiet --force --detach FETCH_HEAD
}

install_from() { # packages or tarball, its files…
  local server=$root-$1
  [ -f "$2" ] || { echo "fresh_root.sh: there is no $2; run the step 'package' first" >&2; return 1; }
  # The servers have no route to a mirror, so apt's cache must hold the packages' dependencies.
  # shellcheck disable=SC2016
  copy_base "$server" && cp "${@:2}" "$server/srv/" && "$enter" "$server" bash -O nullglob -ec '
    export DEBIAN_FRONTEND=noninteractive
    cd /srv
    apt-get update -qq
    apt-get install -qq --no-install-recommends systemd dbus
    apt-get install -qq --no-install-recommends --download-only ./*.deb
    apt-get download -qq -o APT::Sandbox::User=root ipxe
    dpkg-deb --extract ipxe_*.deb /tmp/ipxe
    cp "$(find /tmp/ipxe -type f -name ipxe.iso)" .' >/dev/null &&
    setpriv --pdeathsig TERM python3 "$here/main_job.py" "$server" "$1"
}

run_step() {
  local packages=$clone/build/packages
  case "$1" in
    demo) "$enter" "$root" ./tools/demo.sh ;;
    test) # the smallest tier first, so that each has only its own packages
      "$enter" "$root" sh -c './tools/test.sh --quick && ./tools/test.sh && ./tools/test.sh --all' ;;
    package) rm -rf "$packages" && "$enter" "$root" ./tools/package.sh ;;
    install) install_from packages "$packages"/*.deb && install_from tarball "$packages"/*.tar.gz ;;
  esac
}

while [ $# -gt 0 ]; do
  case "$1" in
    --keep) shift; roots=$(realpath -m "${1:?fresh_root.sh: --keep needs a folder}") ;;
    --steps) shift; IFS=', ' read -ra steps <<<"${1:?fresh_root.sh: --steps needs a list}" ;;
    -h | --help) sed -n '2,11s/^# \{0,1\}//p' "$0"; exit 0 ;;
    --) shift; steps=(); [ $# -gt 0 ] || usage "-- needs a command"; break ;;
    "" | *[!a-z]*) usage "'$1' is neither an option nor a release" ;;
    *) releases+=("$1") ;;
  esac
  shift
done
[ "${#releases[@]}" -gt 0 ] || releases=(bookworm trixie)
for step in "${steps[@]}"; do
  [[ $step =~ ^(demo|test|package|install)$ ]] || usage "unknown step '$step'"
done
[ "$(id -u)" -eq 0 ] || skip "making and entering a root folder needs root"
command -v mmdebstrap >/dev/null || skip "mmdebstrap is not installed (./tools/deps.sh soak)"
unshare --mount --pid --fork true || skip "mount and PID namespaces are not available"
umask 022
if [ -z "$roots" ]; then
  roots=$(mktemp -d "${TMPDIR:-/var/tmp}/holdfast-roots.XXXXXX") # /tmp may be small, and mounted nodev
  trap 'rm -rf --one-file-system "$roots"' EXIT
  chmod 755 "$roots" # apt downloads as the user _apt
fi
mkdir -p "$roots"

status=0
for release in "${releases[@]}"; do
  root=$roots/$release
  base=$root-base
  clone=$root/srv/holdfast
  make_base
  [ -d "$root" ] || copy_base "$root"
  update_clone
  [ $# -eq 0 ] || "$enter" "$root" "$@"
  for step in "${steps[@]}"; do
    echo "== $release $step: commit $(git -C "$clone" rev-parse --short HEAD)"
    TIMEFORMAT="== $release $step: %0R s wall, CPU %0U s user + %0S s system"
    code=0
    time run_step "$step" </dev/null || code=$?
    case $code in
      0) echo "== $release $step: passed" ;;
      77) echo "== $release $step: skipped"; status=$((status ? status : 77)) ;;
      *) echo "== $release $step: FAILED with exit status $code"; status=1 ;;
    esac
  done
done
exit "$status"
