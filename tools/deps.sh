#!/usr/bin/env bash
# Installs what Holdfast is built and tested with. Debian packages are the only source. Safe to repeat; asks
# apt for nothing when everything is there. `deps.sh build` leaves out what only tests and benchmarks need.
set -euo pipefail

build_packages=(g++ meson ninja-build pkg-config ccache lld
  libcaf-dev libboost1.81-dev libssl-dev rapidjson-dev libspdlog-dev libfmt-dev libcli11-dev libyaml-cpp-dev
  libre2-dev libwslay-dev libmnl-dev libcap-dev libncurses-dev libxxhash-dev libjemalloc-dev libarchive-dev doctest-dev libbenchmark-dev python3
  libsodium-dev python3-yaml curl)
test_packages=(clang libclang-rt-14-dev clang-format clang-tidy iproute2 iptables iputils-arping tcpdump strace jq
  openssl e2fsprogs attr procps libfuse3-dev tmux chromium chromium-driver python3-selenium python3-venv)
soak_packages=(debhelper lintian mmdebstrap prometheus)
bench_packages=(etcd-server etcd-client keepalived wrk nginx-light rsync syncthing postgresql
  libnghttp2-dev nats-server redis-server)

case "${1:-all}" in
  build) wanted=("${build_packages[@]}") ;;
  all) wanted=("${build_packages[@]}" "${test_packages[@]}") ;;
  package) wanted=("${build_packages[@]}" debhelper) ;;
  soak) wanted=("${build_packages[@]}" "${test_packages[@]}" "${soak_packages[@]}") ;;
  bench) wanted=("${build_packages[@]}" "${test_packages[@]}" "${bench_packages[@]}") ;;
  *) echo "deps.sh: unknown set '$1' (build, package, all, soak or bench)" >&2; exit 2 ;;
esac

missing=()
for package in "${wanted[@]}"; do
  dpkg-query -W -f='${db:Status-Status}' "$package" 2>/dev/null | grep -qx installed || missing+=("$package")
done
if [ "${#missing[@]}" -eq 0 ]; then
  exit 0
fi
if ! command -v apt-get >/dev/null; then
  echo "deps.sh: this is no Debian system; these packages of Debian 12 are needed under whatever name: ${missing[*]}" >&2
  exit 1
elif [ "$(id -u)" -eq 0 ]; then
  run=()
elif command -v sudo >/dev/null; then
  run=(sudo)
else
  echo "deps.sh: these Debian packages are missing and this user may not install them: ${missing[*]}" >&2
  echo "deps.sh: as root, run: apt-get install ${missing[*]}" >&2
  exit 1
fi
echo "Installing: ${missing[*]}"
"${run[@]}" apt-get update -qq
# Installing a server package must not start that server on this machine.
DEBIAN_FRONTEND=noninteractive RUNLEVEL=1 "${run[@]}" apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
